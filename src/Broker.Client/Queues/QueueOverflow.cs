namespace Broker.Client.Queues;

/// <summary>What a queue does at its <see cref="QueueSettings.MaxLength"/>.</summary>
public enum QueueOverflow
{
    /// <summary>It refuses producers with <c>POLICY_VIOLATION</c>.</summary>
    Reject,

    /// <summary>It accepts new jobs, and its oldest waiting ones become dead letters.</summary>
    DropOldest,
}
