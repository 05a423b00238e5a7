namespace Broker.Client.Consuming;

/// <summary>A partition's next record, which has left the buffer and waits for an asynchronous serde.</summary>
/// <param name="Raw">The record's position and bytes.</param>
/// <param name="Epoch">The leader epoch of its batch.</param>
/// <param name="Result">A task of the reader's <see cref="ConsumedRecord{TKey, TValue}"/>.</param>
internal sealed record PendingDecode(ConsumedRecord Raw, int Epoch, Task Result);
