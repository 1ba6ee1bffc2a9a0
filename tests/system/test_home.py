# SPDX-License-Identifier: AGPL-3.0-or-later
"""The README and the manual, followed on Debian with the package and systemd, in several kinds of home."""
import contextlib
import json
import os
import re
import shlex
import time

import pytest
from domains import CLOUDFLARE_NAME, DESEC_NAME, TOKEN, Phone, Services, provider_of
from fixtures import mp3
from hosts import HTTP_PORT
from inbox import Inbox
from kadenza import REPOSITORY, wait_until
from machines import PASSWORD
from nspawn import Debian, is_real_root, output_of
from terminal import converse

pytestmark = [pytest.mark.full, pytest.mark.timeout(1200)]

INSTALL, SET_UP, ADD_FOLDER, INVITE, INVITE_NODE, JOIN, SET_DOMAIN = re.findall(
    r"^(sudo .*?)(?: +#.*)?$", (REPOSITORY / "README.md").read_text(), re.MULTILINE)
IN_SANDBOX = "sudo nsenter --mount --target $(systemctl show --value -p MainPID kadenza)"


@pytest.fixture
def services(internet):
    with contextlib.closing(Services(internet, strict=True)) as made:
        yield made


@pytest.fixture
def installed(hosts):
    """Boots Debian on a host, by default a lone one, and installs the package."""
    with contextlib.ExitStack() as stack:
        def boot(host=None, **options):
            machine = stack.enter_context(contextlib.closing(Debian(host or hosts.host(hosts.lan()))))
            machine.boot(**options).run(INSTALL)
            return machine

        yield boot


def invitation(machine, label):
    """The first link of a new invitation whose label matches."""
    def find():
        return re.search(rf"^(?:{label}):\n  (\S+)", machine.run(INVITE), re.MULTILINE)

    return wait_until(find, f"there is a link for {label}", 120)[1]


def signs_up_and_plays(phone, link, user, tune, *options):
    base, _, code = link.partition("/#invite=")
    assert b"<html" in (phone.curl(link, *options) or b""), f"{link} does not open"
    form = json.dumps({"code": code, "user": user, "password": PASSWORD})
    options += ("--oauth2-bearer", phone.json(f"{base}/api/v1/signup", "--json", form, *options)["token"])
    [song] = phone.json(f"{base}/api/v1/songs", *options)["items"]
    assert phone.curl(f"{base}/api/v1/songs/{song['id']}/audio", *options) == tune


def wait_song(machine, title):
    def plays():
        found = json.loads(machine.run(f"sudo kadenza search --json {title}"))["songs"]
        return found and "ID3" in machine.run(f"sudo kadenza get {found[0]['id']} -o -", check=False)

    wait_until(lambda: plays() or time.sleep(2), f"{title} plays", 180)


def advised(printed):
    return re.search("“(.*?)”", printed)[1]


@pytest.mark.parametrize("home, name", [
    ("mapping", DESEC_NAME),
    ("mapping+hairpin+ipv6", CLOUDFLARE_NAME),
    ("forwarding+ipv6", DESEC_NAME),
    ("forwarding+hairpin+broken_ipv6", CLOUDFLARE_NAME),
    ("cgnat+ipv6", DESEC_NAME),
])
def test_from_the_package_to_a_phone(internet, services, installed, next_tune, home, name):
    router = internet.double_nat() if "cgnat" in home else internet.router()
    if "ipv6" in home:
        router.offer_ipv6(works="broken" not in home)
    if "mapping" in home:
        router.offer_port_mapping(upnp=True, nat_pmp=True)
    machine, tune = installed(router.host(), name_server=services.address), next_tune()
    machine.write("Music/Album/01.mp3", tune)
    machine.run(SET_UP)
    assert "Warning" not in machine.run("sudo kadenza doctor")
    machine.run(ADD_FOLDER)
    sofa = Phone(internet, services, router)
    signs_up_and_plays(sofa, machine.run(INVITE).split()[0], "ana", tune, "--insecure")
    assert "█▀▀▀▀▀█" in machine.run(f"TERM=xterm script --quiet --command '{INVITE}' /dev/null"), "a QR code"
    assert services.requests == 0

    if "forwarding" in home:
        router.forward(machine.host, HTTP_PORT)
    if "hairpin" in home:
        router.hairpin(machine.host, HTTP_PORT)
    machine.write("token.txt", TOKEN.encode())
    machine.write("ca.pem", services.own_root.read_bytes())
    settings = shlex.join(map(str, services.options())).replace(str(services.own_root), "ca.pem")
    printed = machine.run(f"{SET_DOMAIN} {name} --provider {provider_of(name)} --token-file token.txt {settings} --yes")
    mobile = internet.router()
    if "cgnat" in home:
        assert f"allow TCP port {HTTP_PORT} to {machine.host.ipv6}" in printed and "Tailscale" in printed
        router.allow_ipv6(machine.host, HTTP_PORT)
        mobile.offer_ipv6()
    at_home, outside = ["At home and outside"] * 2 if "hairpin" in home else ["At home", "Outside this home.*"]
    signs_up_and_plays(sofa, invitation(machine, at_home), "bea", tune)
    signs_up_and_plays(Phone(internet, services, mobile), invitation(machine, outside), "carl", tune)


def test_from_the_package_to_a_trusted_invitation_by_prompts(internet, services, installed, next_tune):
    router = internet.router()
    router.offer_port_mapping(upnp=True, nat_pmp=True)
    machine, tune = installed(router.host(), name_server=services.address), next_tune()
    machine.write("Music/01.mp3", tune)
    # First on sudo's path. It only points the command at the stand-ins.
    machine.write("ca.pem", services.own_root.read_bytes())
    settings = shlex.join(map(str, services.options())).replace(str(services.own_root), "/home/ana/ca.pem")
    machine.write("wrapper", f"""#!/bin/sh
        [ "$3" != set ] || set -- "$@" {settings}
        exec /usr/bin/kadenza "$@" """.encode())
    machine.run("sudo install wrapper /usr/local/bin/kadenza")

    code, screen = converse(machine.command(SET_UP), [("Your name", "Ana García"), ("Choose 1", "")])
    assert code == 0 and "#invite=" not in screen and services.requests == 0
    assert converse(machine.command(f"{SET_UP} --yes"), [])[0] == 0
    code, screen = converse(machine.command(SET_UP), [("Choose 1", "1"), ("Domain name", "attic"),
                                                      ("Token of", TOKEN), ("Do you agree", "y")])
    assert code == 0, screen
    machine.run(ADD_FOLDER)
    at_home, outside = (re.search(rf"^{label}:\n  (\S+)", screen, re.M)[1] for label in ("At home", "Outside this.*"))
    base, _, invited = at_home.partition("/#invite=")
    sofa = Phone(internet, services, router)
    check = sofa.json(f"{base}/api/v1/signup/check", "--json", json.dumps({"code": invited}))
    assert check["invited_by_name"] == "Ana García"
    signs_up_and_plays(Phone(internet, services), outside, "bea", tune)


def test_a_friend_in_another_home_joins(internet, installed, next_tune):
    router = internet.router()
    router.offer_port_mapping(nat_pmp=True)
    first, friend = installed(router.host()), installed(internet.router().host())
    first.write("Music/01.mp3", next_tune(title="Shared"))
    first.run(f"{SET_UP}; {ADD_FOLDER}")
    friend.write("Music/01.mp3", next_tune(title="Brought"))
    friend.run(f"{SET_UP}; {ADD_FOLDER}")
    wait_until(router.mappings, "the RPC port is mapped")
    friend.run(JOIN.replace("TOKEN", re.search(r"kadenza-join-\S+", first.run(INVITE_NODE))[0]))
    wait_song(friend, "Shared")
    wait_song(first, "Brought")


@pytest.mark.skipif(not os.path.exists("/dev/fuse"), reason="needs FUSE")
def test_dead_mounts_do_not_stop_the_service_and_folders_come_back(installed, next_tune):
    machine = installed(devices=["/dev/fuse"])
    shares = {"first": "/mnt", "second": "/home/ana/nas"}

    def mount_shares():
        for share, point in shares.items():
            machine.run(f"sudo systemd-run --collect --unit={share} -p Type=forking bindfs ~/{share} {point}")

    def signal_shares(name):
        machine.run(f"sudo systemctl kill --signal={name} first second")

    for folder in (*shares, "Music"):
        machine.write(f"{folder}/01.mp3", next_tune())
    machine.run(f"mkdir nas; {SET_UP}")
    mount_shares()
    for folder in (*shares.values(), "Music"):
        machine.run(f"sudo kadenza-add-folder {folder}")
    assert machine.run(f"{IN_SANDBOX} ls -A /home/ana").split() == ["Music", "nas"]
    assert "Read-only" in machine.run(f"{IN_SANDBOX} touch /home/ana/Music/new", check=False)

    for name in ("STOP", "KILL"):
        signal_shares(name)
        machine.run("sudo systemctl restart kadenza; sudo kadenza folder list")
    machine.run(f"sudo umount --lazy {' '.join(shares.values())}; mv Music old; cp -a old Music")
    for folder, title in zip((*shares, "Music"), titles := ("Harbour", "Lantern", "Meadow")):
        machine.write(f"{folder}/02.mp3", next_tune(title=title))
    mount_shares()
    for title in titles:
        wait_song(machine, title)

    machine.write("Other/01.mp3", next_tune(title="Linked"))
    assert "--expose" in machine.run("ln -s ~/Other Music/link; sudo kadenza folder scan ~/Music", check=False)
    machine.run("sudo kadenza-add-folder --expose Other; sudo kadenza folder scan ~/Music")
    wait_song(machine, "Linked")
    assert "kadenza-folders" not in machine.run("sudo dpkg --purge kadenza >/dev/null; ls nas/02.mp3; findmnt")


@pytest.fixture
def loop_device(tmp_path):
    if not is_real_root() or not all(map(os.path.exists, ("/dev/fuse", "/dev/loop-control"))):
        pytest.skip("needs root, FUSE and loop devices")
    (tmp_path / "disk").write_bytes(bytes(8 << 20))
    device = output_of("losetup", "--find", "--show", tmp_path / "disk")
    yield device
    output_of("losetup", "--detach", device)


def test_a_backup_is_seeded_from_a_folder_that_the_service_cannot_see(hosts, installed, next_tune):
    lan, tune = hosts.lan(), next_tune(title="Seeded")
    owner, friend = installed(hosts.host(lan)), installed(hosts.host(lan))
    owner.write("Music/01.mp3", tune)
    friend.write("Disk/01.mp3", tune)
    owner.run(f"{SET_UP}; sudo kadenza uplink pause; {ADD_FOLDER}")
    friend.run(JOIN.replace("TOKEN", re.search(r"kadenza-join-\S+", owner.run(INVITE_NODE))[0]))
    wait_song(friend, "Seeded")
    assert "Files taken: 1 " in friend.run("sudo chmod 700 ~/Disk; sudo kadenza folder seed ~/Disk")


def test_notifications_are_set_up_as_the_guide_says_and_leave_the_sandbox(installed):
    machine = installed()
    assert "kadenza notify --help" in machine.run(SET_UP)
    guide = (REPOSITORY / "docs/guides/notifications.md").read_text()
    with contextlib.closing(machine.host.call(Inbox)) as inbox:
        machine.run(f"""echo 'notify = ["{inbox.url}"]' | sudo tee -a /etc/kadenza/config.toml""")
        for command in re.findall(r"^ *(sudo (?!apt).*)", guide, re.MULTILINE):
            printed = machine.run(command)
        assert "sent" in printed and "Test message" in inbox.next()[0]


def test_the_advice_for_a_usb_disk_works(loop_device, installed, next_tune):
    machine, disk = installed(devices=["/dev/fuse", loop_device]), "'/media/ana/My Disk'"
    mount = f"sudo systemd-run --collect -p Type=forking mount.exfat-fuse {loop_device} {disk} -o uid=1000,"
    machine.run(f"""{SET_UP}; sudo mkdir -p {disk}; sudo chmod 750 /media/ana; sudo setfacl -m u:ana:rx /media/ana
        sudo mkfs.exfat {loop_device}; {mount}umask=077""")
    machine.write("/media/ana/My Disk/01.mp3", next_tune(title="Portable"))
    add = f"sudo kadenza-add-folder {disk}"
    printed = machine.run(add, check=False)
    assert "pass through /media/ana." in printed
    machine.run(advised(printed))
    options = advised(machine.run(add, check=False))
    machine.run(f"sudo umount {disk}; {mount}{options}; {add}")
    wait_song(machine, "Portable")


def test_advice_the_journal_and_a_restore_on_a_new_machine(installed, next_tune):
    machine = installed()
    machine.run(advised(machine.run("sudo kadenza doctor", check=False)))
    assert "with sudo" in machine.run("kadenza doctor", check=False)
    machine.write("01.mp3", next_tune(title="Secretive"))
    machine.run("sudo kadenza upload 01.mp3")
    wait_song(machine, "Secretive")
    machine.run("sudo systemctl stop kadenza")
    printed = machine.run("sudo kadenza serve --data /var/lib/kadenza/node", check=False)
    assert "belongs to the kadenza service" in printed
    assert machine.run("sudo find /var/lib/kadenza -user root") == ""
    machine.run(advised(machine.run("sudo kadenza doctor", check=False)) + "; sudo kadenza doctor")
    journal = machine.run("sudo journalctl --output=cat --unit=kadenza")
    assert "q=***" in journal and "q=Secretive" not in journal and not re.search(r"^(\d{4}-|<\d>)", journal, re.M)

    page = (REPOSITORY / "docs/operations/nodes.md").read_text()
    back_up = re.findall(r"^    ((?:install|tar --create) .*)$", page, re.MULTILINE)
    machine.run("sudo systemctl stop kadenza")
    for command in back_up:
        machine.run("sudo " + command.replace("DIR", "/var/lib/kadenza/node"))
    assert machine.run("stat -c %a BACKUP") == "600\n"
    machine.run("sudo rm -r /var/lib/kadenza/node; sudo systemctl start kadenza", check=False)
    assert "contains no node data" in machine.run("sudo journalctl --sync; sudo journalctl -p err --unit=kadenza")
    machine.run(f"sudo dpkg --purge kadenza; sudo rm -r /var/lib/kadenza; {INSTALL}")
    machine.run(re.search(r"```sh\n(sudo .*?)```", page.partition("## Restore")[2], re.DOTALL)[1])
    wait_song(machine, "Secretive")


def test_a_reinstall_after_a_purge_finds_the_folders_of_the_same_node_only(installed, next_tune):
    machine = installed()
    machine.write("Music/01.mp3", next_tune(title="Kept"))
    machine.run(f"{SET_UP}; {ADD_FOLDER}")
    machine.run(f"sudo dpkg --purge kadenza; test ! -e /etc/kadenza; {INSTALL}")
    wait_song(machine, "Kept")
    machine.write("Music/02.mp3", next_tune(title="Later"))
    machine.run("sudo kadenza folder scan ~/Music")
    wait_song(machine, "Later")
    assert "insecure memory" not in machine.run("sudo journalctl --sync; sudo journalctl --unit=kadenza")

    machine.run(f"sudo dpkg --purge kadenza; sudo rm -r /var/lib/kadenza; {INSTALL}; {SET_UP}")
    assert "Music" not in machine.run(f"{IN_SANDBOX} find /home")


def test_an_upgrade_takes_the_folders_out_of_the_unit(installed, next_tune):
    machine, folder = installed(), 'Ana\'s "100%" Music'
    machine.write(f"{folder}/01.mp3", next_tune(title="Kept"))
    machine.write("/var/tmp/rips/01.mp3", next_tune(title="Temporary"))
    machine.write("old.conf", b'[Service]\nBindReadOnlyPaths=-"/home/ana/Ana\'s \\"100%%\\" Music"\n'
                              b'BindReadOnlyPaths=-"/var/tmp/rips"\n')
    machine.run(f"""{SET_UP}; sudo install -D old.conf /etc/systemd/system/kadenza.service.d/library-folders.conf
        sudo dpkg --install build/package/*.deb; sudo kadenza folder add ~/{shlex.quote(folder)}
        sudo kadenza folder add /var/tmp/rips""")
    assert "BindReadOnlyPaths" not in machine.run("systemctl cat kadenza")
    wait_song(machine, "Kept")
    wait_song(machine, "Temporary")


def test_the_service_sees_only_the_folders_that_root_named(installed, next_tune):
    machine = installed()

    def sees(path):
        return not machine.run(f"{IN_SANDBOX} test -e {path} || echo no")

    for folder in ("Music", "Private", "/tmp/rips"):
        machine.write(f"{folder}/01.mp3", next_tune())
    machine.run(f"{SET_UP}; {ADD_FOLDER}; sudo kadenza-add-folder /tmp/rips")
    assert "/home/ana/Music" not in machine.run(SET_UP), "a warning, since set-up cannot read the folder"
    assert "would lose /home/ana/Music" in machine.run("sudo kadenza-add-folder ~", check=False)
    for folder in ("Private", "Music"):
        assert "--typo" in machine.run(f"sudo kadenza-add-folder {folder} --typo", check=False)
    assert sees("~/Music/01.mp3") and not sees("~/Private")

    machine.run("sudo mv Music /srv; ln -s Private Music; sudo systemctl restart kadenza-folders")
    assert not sees("~/Music/01.mp3")
    machine.run("ln -sfn /srv/Music Music; sudo sed -i /rips/d /etc/kadenza/folders")
    wait_until(lambda: sees("~/Music/01.mp3") and not sees("/tmp/rips"), "the link and the list are followed", 120)


def test_the_command_that_a_restore_prints_reads_the_new_folder(installed, next_tune):
    machine = installed()
    machine.write("Music/01.mp3", next_tune(title="Moved"))
    machine.run(f"{SET_UP}; {ADD_FOLDER}")
    printed = machine.run("""sudo kadenza folder restore ~/Music --to "Ana's disk" """)
    machine.run("rm -r Music; " + re.search("run: (.*)", printed)[1])
    wait_song(machine, "Moved")


@pytest.fixture
def disk_device(tmp_path):
    """An empty ext4 file system of 1 GiB."""
    if not is_real_root() or not os.path.exists("/dev/loop-control"):
        pytest.skip("needs root and loop devices")
    output_of("mkfs.ext4", "-q", "-m", "0", tmp_path / "disk", "1G")
    device = output_of("losetup", "--find", "--show", tmp_path / "disk")
    yield device
    output_of("losetup", "--detach", device)
    (tmp_path / "disk").unlink()


def wait_backed_up(machine):
    def verdicts():
        report = json.loads(machine.run("sudo kadenza folder status --json 2>/dev/null", check=False))
        return [folder["verdict"] for folder in report["folders"]]

    wait_until(lambda: verdicts() == ["backed_up"] or time.sleep(2), "the folder is backed up", 400)


def folder_options(machine):
    [folder] = json.loads(machine.run("sudo cat /var/lib/kadenza/node/folders/folders.json"))["folders"]
    return {key: folder[key] for key in ("id", "path", "owner", "exclude", "all_files", "encoding", "guess")}


def payload_sent(machine):
    """Without the 66 bytes of Ethernet, IP and TCP headers in each packet."""
    sent = json.loads(machine.host.run("ip -json -stats link show eth0"))[0]["stats64"]["tx"]
    return sent["bytes"] - 66 * sent["packets"]


def playlists(machine):
    return re.findall("Hers|His", machine.run("sudo kadenza playlist list"))


def test_a_dead_machine_is_replaced_with_three_commands(disk_device, internet, installed, next_tune):
    section = (REPOSITORY / "docs/operations/nodes.md").read_text().partition("## Replace a dead node")[2]
    invite, join, restore = re.findall(r"^(sudo .*?) +#", section, re.MULTILINE)
    home = internet.router()
    home.offer_port_mapping(nat_pmp=True)
    old, bob = installed(home.host()), installed(internet.double_nat().host())
    for track in range(24):
        old.write(f"Music/Album/{track:02}.mp3", mp3.tune(track, 400, 320, title=f"Track{track}", artist="Ana"))
    old.write("Music/notes.odt", b"kept by --all-files")
    size = int(old.run("du --bytes --summarize Music").split()[0])
    old.run(f"{SET_UP}; {ADD_FOLDER} --all-files --exclude '*.part'")
    assert "“sudo kadenza cluster invite" in old.run("sudo kadenza folder status", check=False)
    wait_until(home.mappings, "the RPC port is mapped")
    assert "log in as bob" in bob.run(JOIN.replace("TOKEN", old.run(INVITE_NODE).split()[0]))
    wait_backed_up(old)
    for machine, name in ((old, "Hers"), (bob, "His")):
        machine.write("list.m3u", b"#EXTM3U\n#EXTINF:400,Ana - Track1\n01.mp3\n")
        machine.run(f"sudo kadenza playlist import list.m3u --name {name}")
    options = folder_options(old)
    old.host.run("ip link set eth0 down")
    old.run("sudo systemctl kill --signal=STOP kadenza")
    home.reboot()  # stands in for the ten minutes in which the old mapping expires

    # Her home and the data folder share one disk, which is a fifth larger than her music.
    new = installed(home.host(), devices=[disk_device])
    new.run(f"""mount {disk_device} /mnt; install -d -m 700 -o ana -g ana /mnt/ana
        install -d -m 700 -o kadenza -g kadenza /mnt/data /var/lib/kadenza
        mount --bind /mnt/ana /home/ana; mount --bind /mnt/data /var/lib/kadenza
        fallocate --length $(($(df -B1 --output=avail /mnt | tail -n 1) - {size * 6 // 5})) /mnt/filler""", "root")
    bob.host.limit_uplink(100e6, queue_ms=50)
    sent_before = payload_sent(bob) + payload_sent(new)
    token = bob.run(invite.replace("NODE", old.host.name)).split()[0]
    assert new.run(join.replace("TOKEN", token)).rstrip().endswith(restore)
    wait_until(lambda: "Hers" in new.run("sudo kadenza playlist list", check=False), "the nodes have met", 120)
    assert playlists(new) == ["Hers"] and playlists(bob) == ["His"]

    def restored():
        return len(new.run("find Music -name '??.mp3' 2>/dev/null", check=False).split())

    new.run(f"sudo systemd-run --unit=restore --setenv=HOME=/root {restore.removeprefix('sudo ')} --yes")
    wait_until(lambda: restored() >= 6, "a part is restored", 300)
    # What a power cut and the next boot do to the processes.
    new.run("sudo systemctl kill --signal=KILL restore kadenza; sudo systemctl restart kadenza-folders kadenza")
    assert restored() < 24
    new.run(f"{restore} --yes")

    output_of("diff", "-r", *(f"/proc/{machine.init}/root/home/ana/Music" for machine in (old, new)))
    wait_backed_up(new)
    assert folder_options(new) == options
    new.write("Music/Later/01.mp3", next_tune(title="Afterwards"))
    wait_song(bob, "Afterwards")
    assert payload_sent(bob) + payload_sent(new) - sent_before <= 1.1 * size
