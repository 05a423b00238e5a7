namespace Broker.Server.Groups.Classic;

/// <summary>A JoinGroup request.</summary>
internal sealed record JoinAsk
{
    /// <summary>Empty for a new member.</summary>
    public required string MemberId { get; init; }

    /// <summary>Null: not a static member.</summary>
    public string? InstanceId { get; init; }

    public required string ClientId { get; init; }

    public required string ClientHost { get; init; }

    public required TimeSpan SessionTimeout { get; init; }

    /// <summary>How long a rebalance waits for this member. JoinGroup v0 uses the session timeout.</summary>
    public required TimeSpan RebalanceTimeout { get; init; }

    /// <summary>The kind of group, such as consumer or connect.</summary>
    public required string ProtocolType { get; init; }

    /// <summary>In order of preference.</summary>
    public required IReadOnlyList<MemberProtocol> Protocols { get; init; }

    /// <summary>
    /// From JoinGroup v4 (KIP-394), a client without a member id receives one and retries, so that a lost response
    /// leaves no orphaned member.
    /// </summary>
    public bool RequiresKnownMember { get; init; }

    /// <summary>From JoinGroup v9 (KIP-814), the response can make the leader skip the assignment.</summary>
    public bool CanSkipAssignment { get; init; }

    /// <summary>The client's reason for joining (KIP-800), for the log.</summary>
    internal string? Reason { get; init; }
}
