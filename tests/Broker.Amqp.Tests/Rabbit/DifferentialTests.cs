namespace Broker.Amqp.Tests.Rabbit;

/// <summary>Compares the broker's replies with those of RabbitMQ 4.2.</summary>
[Trait("Tier", "Full")]
public sealed class DifferentialTests(AmqpCluster cluster, RabbitServer rabbit)
    : IClassFixture<AmqpCluster>, IClassFixture<RabbitServer>
{
    private const int Steps = 120;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 30)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Random_methods_get_the_replies_of_RabbitMQ(int seed)
    {
        int port = await rabbit.GetPortAsync();
        RandomMethods theirs = new(seed, port, port), ours = new(seed, cluster.PortOf(1), cluster.PortOf(2));

        await theirs.RunAsync(Steps);
        Exception? failure = await Record.ExceptionAsync(() => ours.RunAsync(Steps));

        int same = theirs.Transcript.Zip(ours.Transcript).TakeWhile(pair => pair.First == pair.Second).Count();
        Assert.True(failure is null && same == theirs.Transcript.Count, $"""
            {string.Join('\n', theirs.Transcript[..same])}
            RabbitMQ: {theirs.Transcript.ElementAtOrDefault(same)}
            Broker:   {ours.Transcript.ElementAtOrDefault(same)} {failure?.Message}
            """);
    }

    [Fact]
    public async Task RabbitMQ_refuses_the_same_input_apart_from_the_listed_differences()
    {
        int port = await rabbit.GetPortAsync();

        await Assert.AllAsync(Violations.All, async each =>
            Assert.Equal(each.RabbitReply ?? each.Reply, await Violations.SendAsync(port, each.Input)));
    }
}
