using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client.Administration;
using Broker.Model;

namespace Broker.Cli.Commands.Transactions;

/// <summary>Prints transactions and the producers of partitions.</summary>
internal static class TransactionOutput
{
    private const string Unknown = "-";

    public static JsonObject ForMachines(TransactionDescription transaction) => new()
    {
        ["id"] = transaction.Id,
        ["state"] = transaction.State,
        ["producerId"] = transaction.ProducerId.Value,
        ["producerEpoch"] = transaction.ProducerEpoch,
        ["timeoutMs"] = (long)transaction.Timeout.TotalMilliseconds,
        ["startTime"] = transaction.StartTime,
        ["partitions"] = transaction.Partitions.Select(partition => new JsonObject
        {
            ["topic"] = partition.Topic,
            ["partition"] = partition.Partition,
        }).ToJson(),
    };

    public static JsonObject ForMachines(ProducerDescription producer) => new()
    {
        ["topic"] = producer.Partition.Topic,
        ["partition"] = producer.Partition.Partition,
        ["producerId"] = producer.Id.Value,
        ["producerEpoch"] = producer.Epoch,
        ["coordinatorEpoch"] = producer.CoordinatorEpoch < 0 ? null : (int?)producer.CoordinatorEpoch,
        ["lastSequence"] = producer.LastSequence < 0 ? null : (int?)producer.LastSequence,
        ["lastTime"] = producer.LastTimestamp,
        ["startOffset"] = producer.TransactionStart?.Value,
    };

    public static Block?[] LinesOf(TransactionDescription transaction) =>
    [
        $"transactional id {transaction.Id}  state {transaction.State}",
        $"producer id {transaction.ProducerId}  epoch {transaction.ProducerEpoch}  "
            + $"timeout {(long)transaction.Timeout.TotalMilliseconds} ms  started {Text(transaction.StartTime)}",
        transaction.Partitions is [] ? null : $"partitions {string.Join(' ', transaction.Partitions.Select(NameOf))}",
    ];

    public static TextTable TableOf(IEnumerable<ProducerDescription> producers) => new(
        ["PARTITION", "PRODUCER ID", "EPOCH", "COORDINATOR EPOCH", "LAST SEQUENCE", "LAST WRITE", "START OFFSET"],
        producers.Select(producer => (string[])
        [
            NameOf(producer.Partition),
            Text(producer.Id.Value),
            Text(producer.Epoch),
            Text(producer.CoordinatorEpoch),
            Text(producer.LastSequence),
            Text(producer.LastTimestamp),
            Text(producer.TransactionStart?.Value ?? -1),
        ]));

    public static string NameOf(TopicPartition partition) => $"{partition.Topic}-{partition.Partition}";

    private static string Text(long number) => number < 0 ? Unknown : number.ToString(CultureInfo.InvariantCulture);

    private static string Text(DateTimeOffset? time) =>
        time?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture) ?? Unknown;
}
