namespace Broker.Server.Groups.Consumer;

/// <summary>A member's reconciliation state. The values are Kafka's, and are stored in the log.</summary>
internal enum MemberState : sbyte
{
    /// <summary>The member has the target assignment of its epoch.</summary>
    Stable = 0,

    /// <summary>The member must revoke partitions, and has not confirmed that yet.</summary>
    Revoking = 1,

    /// <summary>Another member still owns some of this member's target partitions.</summary>
    Waiting = 2,
}
