using Broker.Chaos.Histories;
using Broker.Chaos.Workloads;

namespace Broker.Chaos.Programs.Inputs;

/// <summary>Writes to a topic or queue, and records each write in the history of the stage.</summary>
internal sealed class TopicSender(Stage stage, string topic, KnownOffsets known) : IRecordSender
{
    private readonly QueueClient _writer = new(stage, new ValueCounter(), known);

    public async Task<bool> SendAsync(int partition, long id, CancellationToken token) =>
        await _writer.SendAsync(stage.Keys.KeyOf(new(topic, partition)), id) == OperationType.Ok;

    public ValueTask DisposeAsync() => _writer.DisposeAsync();
}
