// SPDX-License-Identifier: AGPL-3.0-or-later
import { ApiError } from '../api/client';
import { readSession, sendCommand, type Command, type Session } from './api';
import { predict } from './timeline';

/** For this long, a lower revision is taken for a late reply. After that it is what the nodes have. */
const reorderMs = 4_000;
/** Longer than the service worker waits before it tries another node. */
const replyTimeoutMs = 5_000;

interface Pending {
  commands: Command[];
  /** The result of an edit of the queue. That of any other command is predicted. */
  expected?: Partial<Session>;
  condition?: (latest: Session) => boolean;
}

/** This tab's copy of a session: what the nodes last said, plus the expected effect of the commands under way. */
export class Replica {
  session: Session;
  /** A command has waited too long for its reply. */
  stalled = $state(false);

  #confirmed: Session;
  #confirmedAt = performance.now();
  #deferred: ReturnType<typeof setTimeout> | undefined;
  #pending: Pending[] = [];
  #abandoned = false;
  #sending: Promise<unknown> = Promise.resolve();

  /** `noNode` may call `abandon`. */
  constructor(
    first: Session,
    private readonly user: string,
    private readonly on: { changed(): void; noNode(unreachable?: boolean): void },
  ) {
    this.session = $state.raw(first);
    this.#confirmed = first;
  }

  get busy(): boolean {
    return this.#pending.length > 0;
  }

  /** Whether something that a person did is under way. */
  get used(): boolean {
    return this.#pending.some(({ condition }) => !condition);
  }

  get confirmed(): Session {
    return this.#confirmed;
  }

  async settled(): Promise<void> {
    while (this.busy) await this.#sending;
  }

  /** Takes the session of a poll. */
  receive(session: Session): void {
    clearTimeout(this.#deferred);
    const waitMs = this.#confirmedAt + reorderMs - performance.now();
    if (session.revision < this.#confirmed.revision && waitMs > 0) {
      this.#deferred = setTimeout(() => this.receive(session), waitMs);
      return;
    }
    this.#confirm(session);
    this.#show();
  }

  /**
   * Commands go out in order, and those of one call until one fails. Of a run of seeks or volume changes that are still
   * waiting, only the last is sent.
   */
  send(commands: Command[], expected?: Partial<Session>): Promise<void> {
    return this.#enqueue({ commands, expected });
  }

  /** For what a device does by itself. Its copy may be hours old after sleep, so this reads the session first. */
  sendIf(command: Command, condition: (latest: Session) => boolean): Promise<void> {
    return this.#enqueue({ commands: [command], condition });
  }

  #enqueue(pending: Pending): Promise<void> {
    const { commands, expected, condition } = pending;
    this.#pending.push(pending);
    const timer = setTimeout(() => {
      this.stalled = true;
      if (expected) this.on.noNode();
    }, replyTimeoutMs);
    const sent = this.#sending.then(async () => {
      try {
        const [{ action }] = commands;
        if (this.#abandoned || (['seek', 'volume'].includes(action) && this.#pending[1]?.commands[0].action === action))
          return;
        if (condition) {
          this.#confirmReply(await readSession(this.#confirmed.host));
          if (this.#abandoned || !condition(this.#confirmed)) return;
        }
        for (const command of commands)
          if (!this.#abandoned) this.#confirmReply(await sendCommand(this.#confirmed.host, command, this.#confirmed));
      } catch (error) {
        if (error instanceof ApiError && (error.unreachable || error.status >= 502)) this.on.noNode(error.unreachable);
        if (!this.#abandoned) throw error;
      } finally {
        clearTimeout(timer);
        this.#pending.shift();
        this.stalled &&= this.busy;
        this.#show();
      }
    });
    this.#sending = sent.catch(() => {});
    // Last, because `changed` may enqueue another command, which must follow this one.
    this.#show();
    return sent;
  }

  /** The device has gone on by itself from the predicted state. */
  abandon(): void {
    this.#abandoned = true;
  }

  #confirmReply(reply: Session): void {
    if (reply.revision >= this.#confirmed.revision) this.#confirm(reply);
  }

  #confirm(session: Session): void {
    const { queue_version, entries, unshuffled } = this.#confirmed;
    this.#confirmed = session.queue_version === queue_version ? { ...session, entries, unshuffled } : session;
    this.#confirmedAt = performance.now();
  }

  #show(): void {
    this.session = this.#pending.reduce(
      (session, { commands, expected }) =>
        expected ? { ...session, ...expected } : predict(session, commands[0], this.user),
      this.#confirmed,
    );
    this.on.changed();
  }
}
