namespace Broker.Protocol.Admin;

/// <summary>The sizes that a broker accepts for the JSON of an admin request.</summary>
internal static class AdminLimits
{
    /// <summary>For every operation and caller.</summary>
    public const int RequestBytes = 256 << 10;

    /// <summary>
    /// For an operation whose changes must be in one request, from a caller who has permissions. A broker with a small
    /// heap refuses less with <see cref="ErrorCode.MessageTooLarge"/>.
    /// </summary>
    public const int BulkRequestBytes = 16 << 20;
}
