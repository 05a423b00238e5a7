using Broker.Chaos.Harness.Operators.Rules;
using Broker.Model.Acls;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Extensions;
using Broker.Server.Queues.Messaging;
using Broker.Server.Security;
using Broker.Storage;

namespace Broker.Simulation.Clients.Queues;

/// <summary>An AMQP 0-9-1 client without frames that gets and settles messages, in a broker's process.</summary>
internal sealed class ChannelTaker : IChannelSink
{
    private static readonly CallContext Caller =
        new(Principal.Anonymous, "10.0.0.1", "rules", "", default) { Timeout = TimeSpan.FromSeconds(20) };

    bool IChannelSink.IsWritable => true;

    /// <inheritdoc cref="IRuleTransport.TakeAsync"/>
    public static async Task<List<QueuedMessage>?> TakeAsync(
        ExtensionHost broker, string host, string queue, int maxMessages, Settling outcome)
    {
        MemoryBudget memory = new(64 << 20);
        ClientContext client = new(Caller, "rules", broker.Router, broker.Consumers, broker.Time)
        {
            State = new(memory),
            Transit = memory,
            Guard = static _ => { },
        };
        MessageConnection connection =
            broker.Flow.Connect(client, await broker.Topology.OpenAsync(Caller, host), static () => { });
        TaskCompletionSource<Task<List<QueuedMessage>?>> started = new();
        new Serial().Post(() => started.SetResult(TakeAsync(connection, queue, maxMessages, outcome)));
        return await await started.Task;
    }

    Task IChannelSink.WhenProgress() => Task.CompletedTask;

    void IChannelSink.Deliver(string consumerTag, ulong deliveryTag, bool isRedelivered, BasicMessage message) =>
        throw new InvalidOperationException("The channel has no consumer.");

    void IChannelSink.Return(BasicMessage message) => throw new InvalidOperationException("Nothing is published.");

    void IChannelSink.Confirm(ulong sequence, bool multiple, bool isAccepted) =>
        throw new InvalidOperationException("Nothing is published.");

    void IChannelSink.OnCancelled(string consumerTag)
    {
        // The next get fails too.
    }

    void IChannelSink.OnFailed(ReplyException error)
    {
        // The audit finds what the failure has left.
    }

    private static async Task<List<QueuedMessage>?> TakeAsync(
        MessageConnection connection, string queue, int maxMessages, Settling outcome)
    {
        MessageChannel channel = connection.OpenChannel(new ChannelTaker());
        List<QueuedMessage> taken = [];
        try
        {
            while (taken.Count < maxMessages && await channel.GetAsync(queue, noAck: false) is { Message: var message })
                taken.Add(QueuedMessage.Parse(message.Body.Span, message.RoutingKey));
            if (outcome == Settling.Ack)
                channel.Ack(0, multiple: true);
            else
                channel.Nack(0, multiple: true, requeue: outcome == Settling.Requeue);
            return taken;
        }
        catch (ReplyException missing) when (missing.Code == ReplyCode.NotFound)
        {
            return null;
        }
        finally
        {
            await channel.CloseAsync(ConsumerEnd.Cancelled);
        }
    }
}
