using System.Globalization;
using System.Text;
using Broker.Chaos.Clients;
using Broker.Client;
using Broker.Model;
using Microsoft.Azure.Amqp;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Chaos.Harness.Clients;

/// <summary>
/// Sends and receives jobs over AMQP 1.0 with Microsoft.Azure.Amqp, each connection through the next broker. The SDK
/// does the rest, such as the final reads.
/// </summary>
internal sealed class AmqpLibrary(IClientLibrary sdk, IReadOnlyList<HostAndPort> brokers) : IClientLibrary, IQueueLinks
{
    private const string KeyAnnotation = "x-opt-kafka-key";

    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Keys that Kafka's partitioner maps to the partitions 0, 1 and 2 of three.</summary>
    private static readonly string[] Keys = ["f", "a", "b"];

    private int _connections;

    public string Name => "amqp";

    public string? LacksGroups => sdk.LacksGroups;

    public string? LacksTransactions => sdk.LacksTransactions;

    public ClientOptions Connection => sdk.Connection;

    public IQueueLinks Links => this;

    public static int PartitionOf(AmqpMessage message) =>
        Array.IndexOf(Keys, message.MessageAnnotations.Map[KeyAnnotation]);

    public Task<IRecordWriter> CreateWriterAsync() => Task.FromResult<IRecordWriter>(new Writer(NewLink()));

    public IQueueReceiver CreateReceiver(string queue) => new AmqpReceiver(NewLink(), queue);

    public Task<IRecordReader> CreateReaderAsync(IReadOnlyDictionary<TopicPartition, long> from) =>
        sdk.CreateReaderAsync(from);

    public Task<IGroupMember> CreateMemberAsync(string group, IEnumerable<string> topics) =>
        sdk.CreateMemberAsync(group, topics);

    public ITransactor CreateTransactor(string id) => sdk.CreateTransactor(id);

    private SingleLink NewLink() => new(brokers[Interlocked.Increment(ref _connections) % brokers.Count], Connection);

    private sealed class Writer(SingleLink connection) : IRecordWriter
    {
        private SendingAmqpLink? _link;

        public Task<long?> SendAsync(TopicPartition partition, long value) => SendAsync(partition, value, []);

        public Task<long?> SendAsync(TopicPartition partition, long value, KeyValuePair<string, byte[]?>[] headers) =>
            SingleLink.CallAsync<long?>(async () =>
            {
                _link ??= await connection.OpenAsync(
                    (session, settings) => new SendingAmqpLink(session, settings),
                    new() { Role = false, Source = new Source(), Target = new Target { Address = partition.Topic } });
                using var message = AmqpMessage.Create(new AmqpValue { Value = $"{value}" });
                message.MessageAnnotations.Map[KeyAnnotation] = Keys[partition.Partition];
                foreach ((string name, byte[]? number) in headers)
                {
                    uint milliseconds = uint.Parse(Encoding.ASCII.GetString(number!), CultureInfo.InvariantCulture);
                    if (name == Protocol.Records.QueueHeaders.TimeToLive)
                        message.Header.Ttl = milliseconds;
                    else
                        message.MessageAnnotations.Map["x-opt-delivery-delay"] = milliseconds;
                }

                // A rejection does not rule out a write, and an acceptance has no offset.
                byte[] tag = BitConverter.GetBytes(value);
                Outcome outcome = await _link.SendMessageAsync(message, tag, default, SendTimeout);
                return outcome is Accepted ? null : throw new InDoubtException($"{outcome}");
            });

        public ValueTask DisposeAsync() => DieAsync();

        public ValueTask DieAsync()
        {
            connection.Abort();
            return default;
        }
    }
}
