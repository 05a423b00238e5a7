using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Operators.Rules;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Extensions;
using Broker.Server.Queues.Messaging;
using Broker.Server.Security;
using Broker.Simulation.Time;
using Broker.Simulation.Worlds.Clusters;
using Broker.Storage;

namespace Broker.Simulation.Clients.Queues;

/// <summary>
/// An AMQP 0-9-1 channel without frames. Its methods run in a broker's process, and are paused and killed with it.
/// </summary>
internal sealed class SimulatedChannel : IRuleChannel, IChannelSink
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(200);

    /// <summary>Longer than any fault of a step, and than the broker's own timeouts.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private static readonly CallContext Caller =
        new(Principal.Anonymous, "10.0.0.1", "rules", "", default) { Timeout = TimeSpan.FromSeconds(20) };

    private readonly KafkaClient _client;
    private readonly Life _broker;
    private readonly List<(int Id, TaskCompletionSource<bool> Outcome)> _published = [];
    private Serial? _serial;
    private MessageConnection _connection = null!;
    private MessageChannel? _channel;
    private Task _previous = Task.CompletedTask;
    private ReplyException? _failure;

    private SimulatedChannel(KafkaClient client, Life broker) => (_client, _broker) = (client, broker);

    /// <summary>The ids of the messages that its consumers have received.</summary>
    public List<int> Delivered { get; } = [];

    bool IChannelSink.IsWritable => true;

    public static async Task<IRuleChannel> OpenAsync(KafkaClient client, BrokerSeat seat, string host)
    {
        if (!seat.IsUp || seat.Node is not { Ready.IsCompletedSuccessfully: true, Host: { } broker })
            throw new RetryException($"{seat.Name} refuses the connection");

        SimulatedChannel channel = new(client, seat.Life);
        await channel.CallAsync(() => channel.ConnectAsync(broker, host));
        return channel;
    }

    public async Task<bool> PublishAsync(string exchange, PublishedMessage message)
    {
        BasicProperties properties = new()
        {
            Headers = message.DelayMs is { } delay ? FieldTable.Of(("x-delay", FieldValue.Of(delay))) : null,
        };
        BasicMessage content = new(exchange, message.Key, properties.ToBytes(), QueuedMessage.BodyOf(message.Id));
        TaskCompletionSource<bool> outcome = new();
        await CallAsync(async () =>
        {
            _published.Add((message.Id, outcome));
            await _channel!.PublishAsync(content, message.IsMandatory);
            return true;
        });
        return await ReceiveAsync(outcome.Task);
    }

    public Task<QueuedMessage?> GetAsync(string queue) => CallAsync(async () =>
        await _channel!.GetAsync(queue, noAck: false) is { Message: var message }
            ? QueuedMessage.Parse(message.Body.Span, message.RoutingKey)
            : null);

    public Task SettleAsync(string queue, Settling outcome) => CallAsync(() =>
    {
        if (outcome == Settling.Ack)
            _channel!.Ack(0, multiple: true);
        else
            _channel!.Nack(0, multiple: true, requeue: outcome == Settling.Requeue);
        return Task.FromResult(true);
    });

    public Task ConsumeAsync(string queue, bool noAck = false) => CallAsync(async () =>
    {
        await _channel!.ConsumeAsync(queue, "", noAck, isExclusive: false, default, static _ => { });
        return true;
    });

    /// <summary>Returns the channel's reply address, which it learns from a request through an empty queue.</summary>
    public async Task<string> ConsumeRepliesAsync(string requests)
    {
        await ConsumeAsync(TopologyNames.DirectReplyTo, noAck: true);
        return await CallAsync(async () =>
        {
            BasicProperties properties = new() { ReplyTo = TopologyNames.DirectReplyTo };
            _published.Add((0, new()));
            await _channel!.PublishAsync(new("", requests, properties.ToBytes(), QueuedMessage.BodyOf(0)), false);
            return BasicProperties.Parse((await _channel.GetAsync(requests, noAck: true))!.Message.Properties).ReplyTo!;
        });
    }

    /// <summary>The ready messages, from a passive declaration.</summary>
    public Task<long> CountAsync(string queue) =>
        CallAsync(async () => (await _connection.InspectQueueAsync(queue)).Messages);

    public Task<long> DeleteQueueAsync(string queue, bool ifEmpty) => DeleteQueueAsync(queue, ifEmpty, ifUnused: false);

    public Task<long> DeleteQueueAsync(string queue, bool ifEmpty, bool ifUnused) =>
        CallAsync(() => _connection.DeleteQueueAsync(queue, ifUnused, ifEmpty));

    public Task<long> PurgeAsync(string queue) => CallAsync(() => _connection.PurgeAsync(queue));

    public async ValueTask DisposeAsync()
    {
        try
        {
            await SendAsync(() => _channel!.CloseAsync(ConsumerEnd.Cancelled));
        }
        catch (RetryException)
        {
            // The channel has ended with its broker.
        }
    }

    Task IChannelSink.WhenProgress() => Task.CompletedTask;

    void IChannelSink.Deliver(string consumerTag, ulong deliveryTag, bool isRedelivered, BasicMessage message) =>
        Delivered.Add(QueuedMessage.Parse(message.Body.Span, message.RoutingKey).Id);

    // A return that follows its confirm is too late, as it is for a client.
    void IConfirmSink.Return(BasicMessage message)
    {
        int id = QueuedMessage.Parse(message.Body.Span, message.RoutingKey).Id;
        _published.Find(each => each.Id == id).Outcome.TrySetResult(false);
    }

    void IConfirmSink.Confirm(ulong sequence, bool multiple, bool isAccepted)
    {
        for (int i = multiple ? 0 : (int)sequence - 1; i < (int)sequence; i++)
            _published[i].Outcome.TrySetResult(isAccepted);
    }

    void IChannelSink.OnCancelled(string consumerTag)
    {
        // The next get fails too.
    }

    void IConfirmSink.OnFailed(ReplyException error) => Fail(error);

    private void Fail(ReplyException error)
    {
        _failure ??= error;
        _published.ForEach(each => each.Outcome.TrySetResult(false));
    }

    private async Task<bool> ConnectAsync(ExtensionHost broker, string host)
    {
        MemoryBudget memory = new(64 << 20);
        ClientContext client = new(Caller, "rules", broker.Router, broker.Consumers, broker.Time)
        {
            State = new(memory),
            Transit = memory,
            Guard = static _ => { },
        };
        TopologySession topology = await Serial.Outside(async () => await broker.Topology.OpenAsync(Caller, host));
        _connection = new(broker.Flow, client, topology, static () => { });
        _channel = _connection.OpenChannel(this);
        _channel.SelectConfirms();
        return true;
    }

    /// <summary>Runs a method unless the channel has failed.</summary>
    private Task<T> CallAsync<T>(Func<Task<T>> method) => SendAsync(async () =>
    {
        try
        {
            return _failure is null ? await method() : throw new RetryException($"closed: {_failure.Message}");
        }
        catch (ReplyException error)
        {
            Fail(error);
            throw error.Code switch
            {
                ReplyCode.NotFound => new RefusalException(ErrorCode.UnknownTopicOrPartition, error.Message),
                ReplyCode.PreconditionFailed or ReplyCode.AccessRefused =>
                    new RefusalException(ErrorCode.InvalidRequest, error.Message),
                _ => new RetryException(error.Message),
            };
        }
        catch (Exception stopping) when (stopping is OperationCanceledException or ObjectDisposedException)
        {
            Fail(new(ReplyCode.ConnectionForced, stopping.Message));
            throw new RetryException($"{_broker.Name} is stopping");
        }
    });

    /// <summary>Runs methods in the broker one at a time, in the order of the calls.</summary>
    private Task<T> SendAsync<T>(Func<Task<T>> method)
    {
        TaskCompletionSource<T> response = new();
        (Task previous, _previous) = (_previous, response.Task);
        _client.Queue.After(1, _broker, "amqp", () => (_serial ??= new()).Post(() => _ = RunAsync()));
        return ReceiveAsync(response.Task);

        async Task RunAsync()
        {
            await Waiting.FirstAsync(previous);
            Task<T> running = method();
            await Waiting.FirstAsync(running);
            response.SetFromTask(running);
        }
    }

    private async Task<T> ReceiveAsync<T>(Task<T> response)
    {
        for (long began = _client.Time.GetTimestamp(); !response.IsCompleted;)
        {
            if (!_broker.IsAlive)
                throw new RetryException($"{_broker.Name} has closed the connection");
            if (_client.Time.GetElapsedTime(began) > Timeout)
                throw new ViolationException("Stuck", $"{_broker.Name} has not responded on an AMQP channel");
            await Waiting.FirstAsync(response, Task.Delay(Poll, _client.Time));
        }

        return await response;
    }
}
