using Broker.Model.Quotas;
using Broker.Replication;
using Broker.Server.Routing;
using Broker.Server.Routing.Writing;

namespace Broker.Server.Queues.Messaging;

/// <summary>
/// Writes a client's messages in the order of their arrival, and confirms them. Those without a key or group share a
/// partition, and keep that order. Use it in the connection's <see cref="Serial"/>.
/// </summary>
internal sealed class Publisher(ClientContext client)
{
    private List<Publication> _waiting = [];
    private ICallerSession? _session;
    private bool _isRunning;
    private int _holds = 1;

    public ICallerSession Session => _session ??= client.Router.Open(client.Caller);

    /// <summary>Its creator has the first hold. A transaction can outlive that.</summary>
    public void Hold() => _holds++;

    public void Release()
    {
        if (--_holds == 0 && _session is not null)
            Serial.Outside(_session.Dispose);
    }

    /// <summary>The caller limits the messages that are not confirmed yet.</summary>
    public void Publish(in Publication message)
    {
        _waiting.Add(message);
        if (!_isRunning)
            client.Guard(RunAsync());
    }

    /// <summary>For a caller that forms its own batches. Each partition gets them in the order of the calls.</summary>
    public Task<ProduceResult[]> WriteAsync(Destination destination, List<OutgoingRecord> records) =>
        Serial.Outside(() => Session.ProduceAsync(destination, records));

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
                (IPublishSink sink, DestinationName? address) = (batch[first].Sink, batch[first].Address);
                while (end < batch.Count && batch[end].Sink == sink && batch[end].Address == address)
                    end++;
                Task<Routed<Destination>> destination = sink.ResolveAsync(address);
                if (!destination.IsCompleted)
                    await Waiting.FirstAsync(destination);
                client.Guard(WriteAsync(destination, batch[first..end]));
            }

            await client.ThrottleAsync(Session, ClientQuota.ProducerByteRate, last.Sink.Stopping);
        }

        _isRunning = false;
    }

    /// <param name="resolved">Completed, so that the write is submitted before this method returns.</param>
    private async Task WriteAsync(Task<Routed<Destination>> resolved, List<Publication> batch)
    {
        ProduceResult[]? results = null;
        try
        {
            (Destination? destination, RouteError? error) = await resolved;
            results = destination is null
                ? WriteRequest.Failed(batch.Count, error!)
                : await WriteAsync(destination, batch.ConvertAll(each => each.Record));
        }
        finally
        {
            batch[0].Sink.Confirm(batch, results);
        }
    }
}
