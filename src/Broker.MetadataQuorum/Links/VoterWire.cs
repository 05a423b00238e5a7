namespace Broker.MetadataQuorum;

/// <summary>The few parts of DotNext 6.12's wire format that the links between voters depend on.</summary>
internal static class VoterWire
{
    /// <summary>The size of the response to a ping, a vote request or a pre-vote request.</summary>
    public const int ResponseSize = 9;

    /// <summary>The last byte of a response that grants a vote or a pre-vote.</summary>
    public const byte Granted = 1;

    private const byte Vote = 1;
    private const byte PreVote = 7;
    private const byte Synchronize = 9;

    /// <summary>
    /// A request for the commit index from a follower that lacks nothing. Voters of every release respond to it without
    /// a lock, disk access or side effect.
    /// </summary>
    public static ReadOnlyMemory<byte> Ping { get; } =
        new byte[] { Synchronize, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x7F };

    /// <summary>DotNext's response to a ping if it has no commit index. No voter reads its content.</summary>
    public static ReadOnlyMemory<byte> Pong { get; } = new byte[ResponseSize];

    public static bool IsVote(ReadOnlySpan<byte> request) => request is [Vote, ..];

    public static bool IsElection(ReadOnlySpan<byte> request) => request is [Vote or PreVote, ..];
}
