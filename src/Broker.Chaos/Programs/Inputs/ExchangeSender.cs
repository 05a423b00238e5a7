using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Client;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Broker.Chaos.Programs.Inputs;

/// <summary>Publishes to an exchange over AMQP 0-9-1 with confirms. After a failure, it uses the next broker.</summary>
/// <param name="onError">Gets the cause of each failure, and null after a success.</param>
internal sealed class ExchangeSender(
    Pipeline pipeline, string virtualHost, ProgramEnvironment cluster, Action<string?> onError) : IRecordSender
{
    private static readonly TimeSpan ConfirmTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private SingleChannel? _connection;
    private IChannel? _channel;
    private int _connections;

    /// <summary>
    /// False until a message has reached a queue. The program may still have to bind one, so an unroutable message
    /// counts as not sent. Later, it shows that the program has lost its queue.
    /// </summary>
    public Func<bool> HasRouted { get; init; } = () => true;

    public async Task<bool> SendAsync(int partition, long id, CancellationToken token)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(ConfirmTimeout);
        ProducerRecord record = pipeline.Ids.Write(new("", partition), id);
        try
        {
            _connection ??= new(cluster.Amqp[_connections++ % cluster.Amqp.Count], cluster.Connection, virtualHost);
            // After a cancellation, the library takes seconds to give up on a paused broker.
            _channel ??= await _connection.OpenAsync(confirms: true, limit.Token).WaitAsync(limit.Token);
            await _channel.BasicPublishAsync(
                pipeline.Input!, pipeline.RoutingKey, mandatory: !HasRouted(), PropertiesOf(record, id),
                record.Value!.Value, limit.Token);
            onError(null);
            return true;
        }
        catch (PublishException unroutable) when (unroutable.IsReturn)
        {
            onError(null);
            return false;
        }
        catch (Exception failure) when (SingleChannel.IsFailure(failure))
        {
            onError($"cannot publish to {pipeline.Input}: {CauseOf(failure)}");
            await DisposeAsync();
            await Deadline.SleepAsync(RetryDelay, token);
            return false;
        }
    }

    public ValueTask DisposeAsync()
    {
        _channel = null;
        return Interlocked.Exchange(ref _connection, null)?.DisposeAsync() ?? default;
    }

    private static BasicProperties PropertiesOf(ProducerRecord record, long id) => new()
    {
        ContentType = record.Value!.Value.Span switch
        {
            [(byte)'{' or (byte)'[', ..] => "application/json",
            [0, ..] => "application/octet-stream",
            _ => "text/plain",
        },
        Headers = record.Headers!.ToDictionary(header => header.Key, object? (header) => header.Value),
        Persistent = true,
        MessageId = $"{id}",
    };

    private static string CauseOf(Exception failure) => failure switch
    {
        PublishException => "the broker refused the message",
        OperationInterruptedException { ShutdownReason.ReplyText: { } reason } => reason,
        { InnerException: { } cause } => CauseOf(cause),
        _ => failure.Message,
    };
}
