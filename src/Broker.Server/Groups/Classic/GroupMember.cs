using Broker.Protocol;

namespace Broker.Server.Groups.Classic;

/// <summary>One member of a classic group. <see cref="MemberTable"/> completes its pending requests.</summary>
internal sealed class GroupMember
{
    public required string Id { get; init; }

    public required string? InstanceId { get; init; }

    public required string ClientId { get; init; }

    public required string ClientHost { get; init; }

    public required TimeSpan RebalanceTimeout { get; set; }

    public required TimeSpan SessionTimeout { get; set; }

    public required IReadOnlyList<MemberProtocol> Protocols { get; set; }

    /// <summary>The assignment from the last generation that became stable.</summary>
    public ReadOnlyMemory<byte> Assignment { get; set; }

    /// <summary>The member has not received its first successful JoinGroup response, so it cannot heartbeat.</summary>
    public bool IsNew { get; set; }

    /// <summary>The member has joined this generation, but has not sent SyncGroup yet.</summary>
    public bool OwesSync { get; set; }

    /// <summary>When the session times out.</summary>
    public TimeSpan SessionEnd { get; set; } = GroupDeadlines.Never;

    public Action<JoinAnswer>? Join { get; set; }

    public Action<SyncAnswer>? Sync { get; set; }

    /// <summary>A member cannot heartbeat while it waits for a response, so its session does not expire.</summary>
    public bool IsExcused => !IsNew && (Join is not null || Sync is not null);

    public static GroupMember From(string id, JoinAsk ask) => new()
    {
        Id = id,
        InstanceId = ask.InstanceId,
        ClientId = ask.ClientId,
        ClientHost = ask.ClientHost,
        RebalanceTimeout = ask.RebalanceTimeout,
        SessionTimeout = ask.SessionTimeout,
        Protocols = ask.Protocols,
    };

    /// <summary>Restores a stored member. Of its protocols, only the selected one is stored.</summary>
    public static GroupMember From(MemberMetadata metadata, string protocolName) => new()
    {
        Id = metadata.MemberId,
        InstanceId = metadata.InstanceId,
        ClientId = metadata.ClientId,
        ClientHost = metadata.ClientHost,
        RebalanceTimeout = metadata.RebalanceTimeout,
        SessionTimeout = metadata.SessionTimeout,
        Protocols = [new MemberProtocol(protocolName, metadata.Subscription)],
        Assignment = metadata.Assignment,
    };

    public MemberMetadata ToMetadata(ReadOnlyMemory<byte> subscription, ReadOnlyMemory<byte> assignment) => new()
    {
        MemberId = Id,
        InstanceId = InstanceId,
        ClientId = ClientId,
        ClientHost = ClientHost,
        RebalanceTimeout = RebalanceTimeout,
        SessionTimeout = SessionTimeout,
        Subscription = subscription,
        Assignment = assignment,
    };

    /// <summary>The metadata that the member sent for a protocol.</summary>
    public ReadOnlyMemory<byte> MetadataFor(string? protocolName)
    {
        foreach (MemberProtocol protocol in Protocols)
        {
            if (protocol.Name == protocolName)
                return protocol.Metadata;
        }

        return default;
    }

    /// <summary>
    /// Whether the protocols and their metadata equal those of the member's last join, byte for byte.
    /// </summary>
    public bool SaysAgain(IReadOnlyList<MemberProtocol> protocols)
    {
        if (protocols.Count != Protocols.Count)
            return false;

        for (int i = 0; i < protocols.Count; i++)
        {
            if (protocols[i].Name != Protocols[i].Name
                || !protocols[i].Metadata.Span.SequenceEqual(Protocols[i].Metadata.Span))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Parks a SyncGroup request. An earlier one fails: its client has disconnected or retried.</summary>
    public void AwaitSync(Action<SyncAnswer> answer)
    {
        AnswerSync(SyncAnswer.Refuse(ErrorCode.RebalanceInProgress));
        Sync = answer;
    }

    /// <summary>Completes the pending SyncGroup request. Returns false if there is none.</summary>
    public bool AnswerSync(SyncAnswer answer)
    {
        if (Sync is not { } waiting)
            return false;

        Sync = null;
        waiting(answer);
        return true;
    }
}
