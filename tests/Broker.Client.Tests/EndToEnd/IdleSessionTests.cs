using Broker.Model;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

[Trait("Tier", "Default")]
public sealed class IdleSessionTests(SharedCluster shared) : ClusterTest(shared)
{
    [Fact]
    public async Task A_session_that_repeats_empty_polls_follows_writes_resumes_and_seeks()
    {
        await FillAsync(30, 0);
        await using var consumer = Client.CreateConsumer<string, int>(new() { MaxWait = TimeSpan.FromMilliseconds(2) });
        await consumer.AssignAsync(Numbers(0, 30).Select(index => new TopicPartition(Topic, index)), Token);
        consumer.Pause(First);
        await WriteAsync(30, [0]);
        foreach (int value in Numbers(1, 29))
        {
            await WriteAsync(30, [value]);
            Assert.Equal(value, Assert.Single(await ProcessAsync(consumer, 1)));
        }

        consumer.Resume(First);
        Assert.Equal(0, Assert.Single(await ProcessAsync(consumer, 1)));
        consumer.Seek(new(Topic, 7), StartPosition.Earliest);
        Assert.Equal(7, Assert.Single(await ProcessAsync(consumer, 1)));
    }
}
