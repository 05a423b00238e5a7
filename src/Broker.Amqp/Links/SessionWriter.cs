using Broker.Amqp.Connections;
using Broker.Amqp.Messages;
using Broker.Replication;
using Broker.Server.Routing;

namespace Broker.Amqp.Links;

/// <summary>
/// Writes the messages of all of a session's links through one caller, in the order of their arrival. Those without a
/// key or group therefore share a partition, and keep that order.
/// </summary>
internal sealed class SessionWriter(Connection connection)
{
    private List<PendingSend> _waiting = [];
    private ICallerSession? _caller;
    private bool _isRunning;
    private int _holds = 1;

    public ICallerSession Caller => _caller ??= connection.OpenCaller();

    /// <summary>The session has the first hold. A transaction can outlive it.</summary>
    public void Hold() => _holds++;

    public void Release()
    {
        if (--_holds == 0 && _caller is not null)
            Serial.Outside(_caller.Dispose);
    }

    public void Add(PendingSend send)
    {
        _waiting.Add(send);
        if (!_isRunning)
            _ = connection.GuardAsync(RunAsync());
    }

    private async Task RunAsync()
    {
        _isRunning = true;

        // The other messages of the same read join the first batch.
        await Task.Yield();
        while (_waiting is [.., var last] batch)
        {
            _waiting = [];
            for (int first = 0, end = 1; first < batch.Count; first = end++)
            {
                (IncomingLink link, _, MessageRecord message) = batch[first];
                while (end < batch.Count && batch[end].Link == link && batch[end].Message.Address == message.Address)
                    end++;
                Task<Destination> destination = link.DestinationOfAsync(message).AsTask();
                if (!destination.IsCompleted)
                    await Waiting.FirstAsync(destination);
                _ = connection.GuardAsync(link.WriteAsync(destination, batch[first..end]));
            }

            await last.Link.ThrottleAsync();
        }

        _isRunning = false;
    }
}

internal readonly record struct PendingSend(IncomingLink Link, Arrival Arrival, MessageRecord Message);
