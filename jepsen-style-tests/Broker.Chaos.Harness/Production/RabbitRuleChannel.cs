using Broker.Chaos.Clients;
using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Operators.Rules;
using Broker.Protocol;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Broker.Chaos.Harness.Production;

/// <summary>A channel of RabbitMQ.Client on a connection of its own.</summary>
internal sealed class RabbitRuleChannel(SingleChannel connection, IChannel channel) : IRuleChannel
{
    /// <summary>Longer than any fault of a step, so that no request is left in a paused broker.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(25);

    public static async Task<IRuleChannel> OpenAsync(SingleChannel connection)
    {
        try
        {
            return new RabbitRuleChannel(
                connection, await CallAsync(token => connection.OpenAsync(confirms: true, token)));
        }
        catch (RetryException)
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    public Task<bool> PublishAsync(string exchange, PublishedMessage message) =>
        CallAsync(async token =>
        {
            BasicProperties properties = new() { Persistent = true };
            if (message.DelayMs is { } delay)
                properties.Headers = new Dictionary<string, object?> { ["x-delay"] = delay };
            try
            {
                await channel.BasicPublishAsync(
                    exchange, message.Key, message.IsMandatory, properties, QueuedMessage.BodyOf(message.Id), token);
                return true;
            }
            catch (PublishException)
            {
                return false;
            }
        });

    public Task<QueuedMessage?> GetAsync(string queue) => CallAsync(async token =>
        await channel.BasicGetAsync(queue, autoAck: false, token) is { } message
            ? QueuedMessage.Parse(message.Body.Span, message.RoutingKey)
            : null);

    public Task SettleAsync(string queue, Settling outcome) => CallAsync(async token =>
    {
        if (outcome == Settling.Ack)
            await channel.BasicAckAsync(0, multiple: true, token);
        else
            await channel.BasicNackAsync(0, multiple: true, requeue: outcome == Settling.Requeue, token);

        // The broker responds to this only after it has applied the outcomes.
        return await channel.QueueDeclarePassiveAsync(queue, token);
    });

    public async Task<long> DeleteQueueAsync(string queue, bool ifEmpty) =>
        await CallAsync(token => channel.QueueDeleteAsync(queue, ifUnused: false, ifEmpty, cancellationToken: token));

    public async Task<long> PurgeAsync(string queue) => await CallAsync(token => channel.QueuePurgeAsync(queue, token));

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    private static async Task<T> CallAsync<T>(Func<CancellationToken, Task<T>> call)
    {
        try
        {
            return await SingleChannel.CallAsync(Timeout, call);
        }
        catch (InDoubtException failure)
        {
            throw (failure.InnerException as OperationInterruptedException)?.ShutdownReason?.ReplyCode switch
            {
                Constants.NotFound => new RefusalException(ErrorCode.UnknownTopicOrPartition, failure.Message),
                Constants.PreconditionFailed => new RefusalException(ErrorCode.InvalidRequest, failure.Message),
                _ => new RetryException(failure.Message),
            };
        }
    }
}
