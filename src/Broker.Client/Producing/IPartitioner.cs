namespace Broker.Client;

/// <summary>Custom record placement. A producer makes one call at a time; the call must not block.</summary>
public interface IPartitioner
{
    /// <summary>Returns a partition below <paramref name="partitionCount"/> for a serialized key.</summary>
    int Partition(string topic, ReadOnlyMemory<byte>? key, int partitionCount);
}
