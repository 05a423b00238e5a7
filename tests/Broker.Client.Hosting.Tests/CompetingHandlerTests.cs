using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Broker.Client.Hosting.Tests;

public sealed class CompetingHandlerTests
{
    [Theory]
    [InlineData("orders", "shop", false, true)]
    [InlineData("orders", "shop", true, false)]
    [InlineData("orders", "shipping", false, false)]
    [InlineData("returns", "shop", false, false)]
    public async Task Two_classes_may_not_split_a_topic(string topic, string groupId, bool allows, bool fails)
    {
        ServiceCollection services = [];
        BrokerBuilder broker = services.AddBroker("127.0.0.1:1")
            .AddHandler<string, int, Bill>("orders", "shop")
            .AddHandler<string, int, Bill>("orders", "shop")
            .AddHandler<string, int, Ship>(["a", topic], "x", o => o with { Consumer = new() { GroupId = groupId } });
        if (allows)
            broker.AllowCompetingHandlers();
        await using ServiceProvider provider = services.BuildServiceProvider();

        Exception? error = Record.Exception(provider.GetServices<IHostedService>);

        if (fails)
            Assert.Matches("Bill and .*Ship both read topic 'orders' in group 'shop'.*own group", error?.Message);
        else
            Assert.Null(error);
    }

    [Theory]
    [InlineData("a = 1", "a = 2", false)]
    [InlineData("a = 1", "a = 1", true)]
    [InlineData("a = 1", " ", true)]
    [InlineData(null, "a = 1", true)]
    public async Task Two_classes_share_a_queue_only_with_different_selectors(string? one, string two, bool fails)
    {
        ServiceCollection services = [];
        services.AddBroker("127.0.0.1:1")
            .AddQueueHandler<string, int, Bill>("jobs", "shop", o => o with { Consumer = new() { Selector = one } })
            .AddQueueHandler<string, int, Ship>("jobs", "shop", o => o with { Consumer = new() { Selector = two } });
        await using ServiceProvider provider = services.BuildServiceProvider();

        Exception? error = Record.Exception(provider.GetServices<IHostedService>);

        Assert.Matches(fails ? "Bill and .*Ship both read" : "^$", error?.Message ?? "");
    }

    private class Bill : IRecordHandler<string, int>, IQueueHandler<string, int>
    {
        public Task HandleAsync(QueueRecord<string, int> record, CancellationToken token) => Task.CompletedTask;

        public Task HandleAsync(ConsumedRecord<string, int> record, CancellationToken token) => Task.CompletedTask;
    }

    private sealed class Ship : Bill;
}
