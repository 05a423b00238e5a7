namespace Broker.Storage;

/// <summary>Whether compaction keeps, drops or replaces a data entry.</summary>
/// <param name="Payload">
/// The replacement payload, with the same offset and span. If null, <see cref="Keeps"/> decides.
/// </param>
/// <param name="MaxTimestamp">The largest timestamp in the replacement; −1 if there is none.</param>
/// <param name="Keeps">Without a replacement: true keeps the entry unchanged, and false drops it.</param>
internal readonly record struct CompactionVerdict(ReadOnlyMemory<byte>? Payload, long MaxTimestamp, bool Keeps)
{
    public static readonly CompactionVerdict Keep = new(null, -1, Keeps: true);

    public static readonly CompactionVerdict Drop = new(null, -1, Keeps: false);

    public static CompactionVerdict Replace(ReadOnlyMemory<byte> payload, long maxTimestamp) =>
        new(payload, maxTimestamp, Keeps: true);
}
