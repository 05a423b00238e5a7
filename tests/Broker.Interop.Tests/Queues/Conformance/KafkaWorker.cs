using System.Text;
using Broker.Client;
using Broker.Client.Queues;
using Xunit;

namespace Broker.Interop.Tests.Queues.Conformance;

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
