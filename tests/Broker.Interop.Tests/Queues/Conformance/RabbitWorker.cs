using System.Text;
using System.Threading.Channels;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using Xunit;

namespace Broker.Interop.Tests.Queues.Conformance;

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
