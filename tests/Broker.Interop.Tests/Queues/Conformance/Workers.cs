using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Amqp;
using Amqp.Framing;
using Broker.Client;
using Broker.Client.Queues;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using Xunit;
using IConnection = RabbitMQ.Client.IConnection;

namespace Broker.Interop.Tests.Queues.Conformance;

internal enum Outcome
{
    Accept,
    Release,
    Reject,
}

/// <param name="Text">The body, with a star if it is marked as a repeat.</param>
internal sealed record Job(string Text, Func<Outcome, Task> SettleAsync)
{
    public static Job Of(string body, bool isRepeat, Func<Outcome, Task> settle) =>
        new(body + (isRepeat ? "*" : ""), settle);
}

/// <summary>A client of one queue in one protocol. It becomes a consumer with its first receive.</summary>
internal interface IWorker : IAsyncDisposable
{
    static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <returns>False if the broker refused it.</returns>
    Task<bool> SendAsync(string body, byte priority);

    Task<Job> ReceiveAsync();
}

internal sealed class KafkaWorker(BrokerClient client, string queue) : IWorker
{
    private IQueueConsumer<string, string>? _consumer;
    private IAsyncEnumerator<QueueRecord<string, string>>? _jobs;

    public async Task<bool> SendAsync(string body, byte priority)
    {
        await using Producer producer = client.CreateProducer();
        ProducerRecord record = new()
        {
            Topic = queue,
            Value = Encoding.UTF8.GetBytes(body),
            Headers = [new("broker-priority", Encoding.ASCII.GetBytes($"{priority}"))],
        };
        return await Record.ExceptionAsync(async () => await producer.SendAsync(record, IWorker.Token)) is null;
    }

    public async Task<Job> ReceiveAsync()
    {
        if (_consumer is null)
        {
            _consumer = client.CreateQueueConsumer<string, string>(new() { GroupId = queue });
            _consumer.Subscribe(queue);
            _jobs = _consumer.ReadAsync(IWorker.Token).GetAsyncEnumerator(IWorker.Token);
        }

        Assert.True(await _jobs!.MoveNextAsync().AsTask().WaitAsync(IWorker.Limit, IWorker.Token));
        QueueRecord<string, string> job = _jobs.Current;
        return Job.Of(job.Value, job.DeliveryCount > 1, async outcome => await (outcome switch
        {
            Outcome.Accept => job.AcceptAsync(),
            Outcome.Release => job.ReleaseAsync(),
            _ => job.RejectAsync(),
        }));
    }

    public ValueTask DisposeAsync() => _consumer?.DisposeAsync() ?? default;
}

internal sealed class HttpWorker(string address, string queue) : IWorker
{
    private readonly HttpClient _http = new() { BaseAddress = new($"http://{address}/api/v1/") };
    private readonly string _name = $"{Guid.NewGuid()}";

    public async Task<bool> SendAsync(string body, byte priority)
    {
        using HttpResponseMessage response = await _http.PostAsJsonAsync(
            $"topics/{queue}/records", new { records = new[] { new { value = body, priority } } }, IWorker.Token);
        return response.IsSuccessStatusCode;
    }

    public async Task<Job> ReceiveAsync()
    {
        JsonNode? job = null;
        await Deadline.UntilAsync($"a job of {queue}", IWorker.Limit, async () =>
            (job = (await PostAsync("receive", new { waitMs = 5000, consumer = _name }))["records"]!.AsArray()
                .FirstOrDefault()) is not null);
        return Job.Of((string)job!["value"]!, (int)job["deliveryCount"]! > 1, outcome => PostAsync(
            "acknowledge",
            new { receipts = new[] { (string)job["receipt"]! }, outcome = $"{outcome}".ToLowerInvariant() }));
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return default;
    }

    private async Task<JsonNode> PostAsync(string action, object body)
    {
        using HttpResponseMessage response =
            await _http.PostAsJsonAsync($"queues/{queue}/{action}", body, IWorker.Token);
        string text = await response.Content.ReadAsStringAsync(IWorker.Token);
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text is "" ? "{}" : text)!;
    }
}

internal sealed class AmqpWorker(string url, string queue) : IWorker
{
    private readonly Session _session = new(new global::Amqp.Connection(new(url)));
    private SenderLink? _sender;
    private ReceiverLink? _receiver;

    public async Task<bool> SendAsync(string body, byte priority)
    {
        _sender ??= new(_session, "sender", queue);
        using Message message = new()
        {
            BodySection = new Data { Binary = Encoding.UTF8.GetBytes(body) },
            Header = new() { Priority = priority },
        };
        return await Record.ExceptionAsync(() => _sender.SendAsync(message, IWorker.Limit)) is null;
    }

    public async Task<Job> ReceiveAsync()
    {
        ReceiverLink receiver = _receiver ??= new(_session, "receiver", queue);
        receiver.SetCredit(1, CreditMode.Manual);
        Message message = await receiver.ReceiveAsync(IWorker.Limit);
        Assert.NotNull(message);
        string body = message.Body as string ?? Encoding.UTF8.GetString((byte[])message.Body);
        return Job.Of(body, message.Header?.DeliveryCount > 0, outcome =>
        {
            if (outcome == Outcome.Accept)
                receiver.Accept(message);
            else if (outcome == Outcome.Release)
                receiver.Modify(message, deliveryFailed: true);
            else
                receiver.Reject(message);
            return Task.CompletedTask;
        });
    }

    public async ValueTask DisposeAsync() => await _session.Connection.CloseAsync(IWorker.Limit, null);
}

internal sealed class RabbitWorker(IConnection connection, IChannel channel, string queue) : IWorker
{
    private Channel<Job>? _jobs;

    public IChannel Channel => channel;

    public static async Task<RabbitWorker> ConnectAsync(string url, string queue)
    {
        var factory = new RabbitMQ.Client.ConnectionFactory { Uri = new(url) };
        IConnection connection = await factory.CreateConnectionAsync(IWorker.Token);
        return new(connection, await connection.CreateChannelAsync(new(true, true), IWorker.Token), queue);
    }

    public async Task<bool> SendAsync(string body, byte priority) => await Record.ExceptionAsync(
        async () => await channel.BasicPublishAsync(
            "", queue, true, new BasicProperties { Priority = priority }, Encoding.UTF8.GetBytes(body), IWorker.Token))
        is null;

    public async Task<Job> ReceiveAsync()
    {
        if (_jobs is null)
        {
            _jobs = System.Threading.Channels.Channel.CreateUnbounded<Job>();
            var consumer = new AsyncEventingBasicConsumer(channel);
            consumer.ReceivedAsync += async (_, each) => await _jobs.Writer.WriteAsync(Job.Of(
                Encoding.UTF8.GetString(each.Body.Span), each.Redelivered, async outcome => await (
                    outcome == Outcome.Accept
                        ? channel.BasicAckAsync(each.DeliveryTag, false)
                        : channel.BasicRejectAsync(each.DeliveryTag, requeue: outcome == Outcome.Release))));
            await channel.BasicQosAsync(0, 1, global: false, IWorker.Token);
            await channel.BasicConsumeAsync(queue, autoAck: false, consumer, IWorker.Token);
        }

        return await _jobs.Reader.ReadAsync(IWorker.Token).AsTask().WaitAsync(IWorker.Limit, IWorker.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await channel.DisposeAsync();
        await connection.DisposeAsync();
    }
}
