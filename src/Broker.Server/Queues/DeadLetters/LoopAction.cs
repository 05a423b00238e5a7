namespace Broker.Server.Queues.DeadLetters;

/// <summary>What becomes of a record that has reached the hop limit, and fails again.</summary>
internal enum LoopAction
{
    /// <summary>It is written as usual: its target ends the loop, or is an exchange, which finds cycles.</summary>
    Write,

    /// <summary>It goes to its queue's NAME.dlq instead of the configured topic.</summary>
    Divert,

    /// <summary>It stays pending.</summary>
    Hold,
    Discard,
}
