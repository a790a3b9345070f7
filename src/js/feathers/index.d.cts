import type { Application, HookContext } from '@feathersjs/feathers';

declare function sync(options?: sync.Options): (app: Application) => void;

declare namespace sync {
  interface Options {
    /** unix:PATH or http://HOST:PORT. The default is MUSTER_AGENT, then the agent's usual socket. */
    agent?: string;
    /** The name of the events in Muster. The default is 'feathers-sync'. */
    key?: string;
    /**
     * Parameters of a call, such as 'user', that publishers at other hosts need. The default is
     * none, because parameters hold cookies and tokens.
     */
    params?: string[];
    /**
     * Further fields of the hook context, such as 'data', that other hosts need. They always get
     * `path`, `method`, `type`, `event` and `id`, and the record as `result` and `dispatch`.
     */
    context?: string[];
    /**
     * Makes all hosts end with the same version of a record, by withholding an `updated` or
     * `patched` event that a later event for that record has superseded. Set it on all hosts.
     * A function returns the id of a record, or undefined for events that always arrive.
     */
    converge?: boolean | ((record: any, context: HookContext) => unknown);
    /**
     * Speeds up bursts by sending the records of one turn of the event loop in shared events of
     * about 50 kB. Packages before 1.1.0 lose these records, so upgrade all applications first.
     * Receivers do not need the option. The default is false.
     */
    batch?: boolean;
    /** The default is JSON. */
    serialize?: (message: object) => string | Uint8Array;
    deserialize?: (data: any) => object;
  }

  interface State {
    type: 'muster';
    /** Resolves when this application gets the events of other hosts. */
    ready: Promise<void>;
  }

  /** Set it to `false` on a hook context, and the event stays in this process. */
  const SYNC: unique symbol;
}

export = sync;

declare module '@feathersjs/feathers' {
  interface Application<Services, Settings> {
    /** It is there after `app.configure(sync())`. */
    sync: sync.State;
  }

  interface HookContext<A, S> {
    [sync.SYNC]?: boolean;
  }
}
