using System.Text;
using Broker.Chaos.Clients;
using Broker.Client;
using Broker.Model;
using Broker.Protocol.Records;
using RabbitMQ.Client;

namespace Broker.Chaos.Harness.Clients;

/// <summary>
/// Sends jobs through an exchange and receives them over AMQP 0-9-1 with RabbitMQ.Client, each connection through the
/// next broker. The SDK does the rest, such as the final reads.
/// </summary>
internal sealed class RabbitLibrary(IClientLibrary sdk, IReadOnlyList<HostAndPort> brokers)
    : IClientLibrary, IQueueLinks
{
    private const string Exchange = "amq.direct";

    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(10);

    private int _connections;
    private int _receivers;

    public string Name => "rabbitmq";

    public string? LacksGroups => sdk.LacksGroups;

    public string? LacksTransactions => sdk.LacksTransactions;

    public ClientOptions Connection => sdk.Connection;

    public IQueueLinks Links => this;

    public bool ChoosesPartitions => false;

    public Task<IRecordWriter> CreateWriterAsync() => Task.FromResult<IRecordWriter>(new Writer(NewChannel()));

    public IQueueReceiver CreateReceiver(string queue) =>
        new RabbitReceiver(NewChannel(), queue, commits: Interlocked.Increment(ref _receivers) % 2 == 0);

    public Task<IRecordReader> CreateReaderAsync(IReadOnlyDictionary<TopicPartition, long> from) =>
        sdk.CreateReaderAsync(from);

    public Task<IGroupMember> CreateMemberAsync(string group, IEnumerable<string> topics) =>
        sdk.CreateMemberAsync(group, topics);

    public ITransactor CreateTransactor(string id) => sdk.CreateTransactor(id);

    private SingleChannel NewChannel() =>
        new(brokers[Interlocked.Increment(ref _connections) % brokers.Count], Connection);

    private sealed class Writer(SingleChannel connection) : IRecordWriter
    {
        private IChannel? _channel;

        public Task<long?> SendAsync(TopicPartition partition, long value) => SendAsync(partition, value, []);

        public Task<long?> SendAsync(TopicPartition partition, long value, KeyValuePair<string, byte[]?>[] headers) =>
            SingleChannel.CallAsync<long?>(SendTimeout, async token =>
            {
                _channel ??= await OpenAsync(partition.Topic, token);
                BasicProperties properties = new() { Persistent = true, Headers = new Dictionary<string, object?>() };
                foreach ((string name, byte[]? number) in headers)
                {
                    if (name == QueueHeaders.TimeToLive)
                        properties.Expiration = Encoding.ASCII.GetString(number!);
                    else
                        properties.Headers[name] = number;
                }

                // Without `mandatory`, a lost binding shows as lost jobs. A nack does not rule out a write.
                await _channel.BasicPublishAsync(
                    Exchange, partition.Topic, mandatory: false, properties, RecordValue.Write(value), token);
                return null;
            });

        public ValueTask DisposeAsync() => connection.DisposeAsync();

        public ValueTask DieAsync() => connection.DisposeAsync();

        private async Task<IChannel> OpenAsync(string queue, CancellationToken token)
        {
            IChannel channel = await connection.OpenAsync(confirms: true, token);
            await channel.QueueBindAsync(queue, Exchange, queue, cancellationToken: token);
            return channel;
        }
    }
}
