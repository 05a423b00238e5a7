using System.Text;
using Broker.Client.Producing;
using Broker.Protocol.Records;

namespace Broker.Client.Hosting.Processing;

/// <summary>Writes a topic handler's dead letters as the broker writes a queue's. Thread-safe.</summary>
/// <param name="producer">Null for an exactly-once handler, whose dead letter becomes its record's output.</param>
internal sealed class DeadLetterWriter(
    DeadLetterTopicSetup setup, Producer? producer, string group, TimeProvider clock)
{
    private const int MaxErrorLength = 512;

    public string Topic => setup.Topic;

    public async Task<bool> IsReadyAsync(CancellationToken token)
    {
        Task ensured = setup.EnsureAsync(token);
        await ensured.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return ensured.IsCompletedSuccessfully;
    }

    /// <param name="isTemporary">Whether the record has used up its attempts, and is not rejected.</param>
    /// <returns>The output to commit; null if the dead letter is written.</returns>
    public async Task<OutgoingRecord[]?> WriteAsync(
        ConsumedRecord<byte[], byte[]> raw, Exception error, int attempts, bool isTemporary, CancellationToken token)
    {
        await setup.EnsureAsync(token).ConfigureAwait(false);
        byte[]? earlier = raw.Headers.LastOrDefault(header => header.Key == QueueHeaders.DeadLetterHops).Value;
        string text = $"{error.GetType().FullName}: {error.Message}";
        OutgoingRecord letter = new()
        {
            Topic = Topic,
            Key = ProducerRecord.NullIfDefault(raw.Key),
            Value = ProducerRecord.NullIfDefault(raw.Value),
            Timestamp = clock.GetUtcNow().ToUnixTimeMilliseconds(),
            Headers =
            [
                .. raw.Headers.Where(header => !DeadLetterOrigin.IsAddedHeader(header.Key)).Select(Unscheduled),
                Header(QueueHeaders.DeadLetterTopic, raw.Partition.Topic),
                QueueHeaders.Number(QueueHeaders.DeadLetterPartition, raw.Partition.Partition),
                QueueHeaders.Number(QueueHeaders.DeadLetterOffset, raw.Offset.Value),
                QueueHeaders.Number(QueueHeaders.DeadLetterTimestamp, raw.Timestamp.ToUnixTimeMilliseconds()),
                Header(QueueHeaders.DeadLetterGroup, group),
                QueueHeaders.Number(QueueHeaders.DeadLetterDeliveryCount, attempts),
                Header(QueueHeaders.DeadLetterReason, isTemporary ? "delivery-limit" : "rejected"),
                Header(QueueHeaders.DeadLetterError, string.Concat(text.EnumerateRunes().Take(MaxErrorLength))),
                QueueHeaders.Number(QueueHeaders.DeadLetterHops, uint.TryParse(earlier, out uint hops) ? hops + 1L : 1),
            ],
        };
        if (producer is null)
            return [letter];
        await producer.Admission.SendAsync(letter with { Ack = OutgoingRecord.NewAck() }, token).WaitAsync(token)
            .ConfigureAwait(false);
        return null;
    }

    private static KeyValuePair<string, byte[]?> Header(string name, string value) =>
        new(name, Encoding.UTF8.GetBytes(value));

    // The dead-letter topic would refuse a delay beyond its own retention, which would block the partition.
    private static KeyValuePair<string, byte[]?> Unscheduled(KeyValuePair<string, byte[]?> header) =>
        QueueHeaders.IsSchedule(header.Key)
            ? new(QueueHeaders.DeadLetterOriginalPrefix + header.Key, header.Value)
            : header;
}
