using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Storage;
using Xunit;

namespace Broker.Chaos.Tests.Histories.Storage;

public sealed class OperationListTests
{
    [Fact]
    public void Operations_come_back_from_memory_and_disk_in_any_order()
    {
        const int length = 2000;
        int count = (int)(2 * BlockStore.MemoryBytes / length);
        static string TextOf(long index) => $"{index}".PadRight(length, 'x');
        Recorder recorder = new(TimeProvider.System);
        History? earlier = null;
        for (int index = 0; index < count; index++)
        {
            earlier = index == 1000 ? recorder.ToHistory() : earlier;
            recorder.Record(index, OperationType.Invoke, $"f{index % 100}", new Told(TextOf(index)), $"é{index}");
        }

        History history = recorder.ToHistory();

        Assert.Equal(1000, earlier!.Operations.Count());
        Assert.Equal(
            Enumerable.Range(0, count).Where(index => index % 100 == 99),
            history.With(name => name == "f99").Select(operation => operation.Process));
        Assert.All(history.Operations.Reverse(), operation =>
        {
            Assert.Equal(new Told(TextOf(operation.Index)), operation.Value);
            Assert.Equal($"é{operation.Index}", operation.Error);
        });
    }
}
