namespace Broker.Storage;

/// <summary>The record timestamps of a segment from its start to <paramref name="End"/>.</summary>
/// <param name="Truncations">The log's truncation count. A later truncation invalidates the scan.</param>
/// <param name="HasUntimed">At least one batch has no timestamp, even in its records.</param>
internal sealed record TimestampScan(IndexRecord End, int Truncations, long MaxTimestamp, bool HasUntimed);
