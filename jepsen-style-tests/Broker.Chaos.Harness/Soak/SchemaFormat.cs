using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Production;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Harness.Soak;

/// <summary>
/// Values in Confluent's wire format, with a JSON schema. They are padded, so that the disks grow measurably if
/// eviction stops.
/// </summary>
internal sealed class SchemaFormat : IRecordFormat
{
    private const int PrefixBytes = 5;

    private const string Schema =
        """{"type":"object","required":["value"],"properties":{"value":{"type":"integer"}}}""";

    private static readonly string Start = $$"""{"padding":"{{new string('x', 2000)}}","value":""";
    private static readonly TimeSpan RegistrationTimeout = TimeSpan.FromMinutes(2);

    private int _id;

    /// <summary>Writes a known schema id, and a payload that does not match that schema.</summary>
    public IRecordFormat Invalid => new Quoted(this);

    /// <summary>Registers the schema for a topic's values. It has the same id in all subjects.</summary>
    public async Task RegisterAsync(ProductionCluster profile, string topic, CancellationToken token)
    {
        using HttpClient http = profile.Registry(profile.Cluster[1], profile.Connection);
        string url = $"subjects/{topic}-value/versions";
        string body = new JsonObject { ["schemaType"] = "JSON", ["schema"] = Schema }.ToJsonString();

        // This broker may not have the new feature level and ACL yet.
        await Deadline.UntilAsync($"the registration of a schema at {url}", RegistrationTimeout, TryAsync, token);

        async Task<bool> TryAsync()
        {
            using StringContent content = new(body, Encoding.UTF8, "application/json");
            using HttpResponseMessage response = await http.PostAsync(url, content, token);
            if (response.IsSuccessStatusCode)
                _id = (int)JsonNode.Parse(await response.Content.ReadAsStringAsync(token))!["id"]!;
            return response.IsSuccessStatusCode;
        }
    }

    public ProducerRecord Write(TopicPartition partition, long value) => Write(partition, $"{value}");

    public long Read(ConsumedRecord record)
    {
        int start = PrefixBytes + Start.Length;
        return RecordValue.Read(record.Value?.Length > start ? record.Value.AsSpan()[start..^1] : record.Value);
    }

    private ProducerRecord Write(TopicPartition partition, string json)
    {
        byte[] bytes = [.. new byte[PrefixBytes], .. Encoding.UTF8.GetBytes($"{Start}{json}}}")];
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(1), _id);
        return new() { Topic = partition.Topic, Partition = partition.Partition, Value = bytes };
    }

    private sealed class Quoted(SchemaFormat format) : IRecordFormat
    {
        public ProducerRecord Write(TopicPartition partition, long value) => format.Write(partition, $"\"{value}\"");

        public long Read(ConsumedRecord record) => format.Read(record);
    }
}
