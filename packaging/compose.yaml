# Three nodes on one machine, to try a cluster. For a real node, use node/compose.yaml. The first start:
#   docker compose up -d --wait one && docker compose logs one    # shows the password of admin
#   TOKEN=$(docker compose exec -T one kadenza cluster invite) docker compose up -d --no-deps two
#   TOKEN=$(docker compose exec -T one kadenza cluster invite) docker compose up -d --no-deps three
# Later starts: docker compose up -d
x-node: &node
  image: kadenza
  build: { context: .., dockerfile: packaging/Containerfile }
  restart: unless-stopped

# Without a token, these refuse an empty volume instead of creating a cluster of their own.
x-member: &member
  <<: *node
  entrypoint: [sh, -c, '[ -n "$$KADENZA_JOIN" ] || set -- "$$@" --require-data; exec kadenza serve "$$@"', sh]
  environment: { KADENZA_JOIN: "${TOKEN:-}" }

services:
  one:
    <<: *node
    command: [serve, --name, one, --advertise, "one:4748", --public-url, "https://localhost:4747"]
    ports: ["4747:4747"]
    # To read a collection in place, mount it as node/compose.yaml does, and add "--folder, /music" to the command.
    volumes: ["one:/var/lib/kadenza"]
  two:
    <<: *member
    command: [--name, two, --advertise, "two:4748", --public-url, "https://localhost:4757"]
    ports: ["4757:4747"]
    volumes: ["two:/var/lib/kadenza"]
  three:
    <<: *member
    command: [--name, three, --advertise, "three:4748", --public-url, "https://localhost:4767"]
    ports: ["4767:4747"]
    volumes: ["three:/var/lib/kadenza"]

volumes: { one: {}, two: {}, three: {} }
