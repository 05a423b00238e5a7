using Broker.Model;

namespace Broker.Chaos.Clients;

/// <summary>Writes records. Concurrent sends keep the order of their calls.</summary>
internal interface IRecordWriter : IMortal
{
    /// <returns>Its offset once it is acknowledged; null where the acknowledgement does not say.</returns>
    /// <exception cref="RefusedException">It was certainly not written.</exception>
    /// <exception cref="InDoubtException">It may have been written, or be written yet.</exception>
    Task<long?> SendAsync(TopicPartition partition, long value);

    /// <inheritdoc cref="SendAsync(TopicPartition, long)"/>
    Task<long?> SendAsync(TopicPartition partition, long value, KeyValuePair<string, byte[]?>[] headers) =>
        headers.Length == 0 ? SendAsync(partition, value) : throw new NotSupportedException("headers");
}
