using System.Text.Json;
using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Controller.Messages;

/// <summary>Encodes a disk space report, grouped by topic because a broker may have thousands of replicas.</summary>
[JsonSerializable(typeof(SpaceReport))]
internal sealed partial class SpaceReportJson : JsonSerializerContext
{
    public static byte[] Encode(RoomReport report) => JsonSerializer.SerializeToUtf8Bytes(
        new SpaceReport(
            report.Room,
            [
                .. report.Replicas.OrderBy(replica => replica.Key).GroupBy(replica => replica.Key.Topic).Select(
                    topic => new SpaceReportTopic(
                        topic.Key.Value,
                        [.. topic.Select(replica => replica.Key.Index)],
                        [.. topic.Select(replica => replica.Value)],
                        [.. topic.Select(replica => report.Traffic?.GetValueOrDefault(replica.Key) ?? 0)])),
            ],
            report.Capacity,
            report.BlockedMoves?.Order().Select(id => new SpaceReportPartition(id.Topic.Value, id.Index)).ToArray()),
        Default.SpaceReport);

    /// <exception cref="JsonException">The bytes are not a valid report.</exception>
    public static RoomReport Decode(ReadOnlySpan<byte> bytes)
    {
        if (JsonSerializer.Deserialize(bytes, Default.SpaceReport) is not { Topics: { } topics } told)
            throw new JsonException("The disk report is empty.");

        Dictionary<PartitionId, long> replicas = [];
        Dictionary<PartitionId, long> traffic = [];
        foreach (SpaceReportTopic? topic in topics)
        {
            if (topic is not { Partitions: { } partitions, Bytes: { } bytesOf } || partitions.Length != bytesOf.Length)
                throw new JsonException("The disk report lacks a topic's partition sizes.");
            for (int i = 0; i < partitions.Length; i++)
            {
                var id = new PartitionId(new TopicId(topic.Id), partitions[i]);
                replicas[id] = bytesOf[i];
                if (topic.Traffic?.ElementAtOrDefault(i) is > 0 and long served)
                    traffic[id] = served;
            }
        }

        return new RoomReport(told.Room, replicas)
        {
            Capacity = told.Capacity,
            Traffic = traffic,
            BlockedMoves = told.BlockedMoves?.Select(id => new PartitionId(new TopicId(id.Topic), id.Index))
                .ToHashSet(),
        };
    }
}
