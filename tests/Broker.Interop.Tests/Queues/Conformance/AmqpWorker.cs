using System.Text;
using Amqp;
using Amqp.Framing;
using Xunit;

namespace Broker.Interop.Tests.Queues.Conformance;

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
