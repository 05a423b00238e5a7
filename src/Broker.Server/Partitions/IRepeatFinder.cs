namespace Broker.Server.Partitions;

/// <summary>Recognizes the repeated messages of a deduplicating queue, on its leader. Thread-safe.</summary>
internal interface IRepeatFinder
{
    bool Deduplicates { get; }

    /// <summary>Whether the queue will drop every record of a batch. Afterwards its length excludes repeats.</summary>
    ValueTask<bool> HasOnlyRepeatsAsync(ReadOnlyMemory<byte> batch);
}
