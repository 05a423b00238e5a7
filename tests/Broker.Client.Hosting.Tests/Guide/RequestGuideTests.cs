using Broker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Broker.Client.Hosting.Tests.Guide;

[Trait("Tier", "Default")]
public sealed class RequestGuideTests
{
    [Fact]
    public async Task The_guide_runs()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await TestCluster.StartAsync(brokers: 1, token);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["Broker:BootstrapServers"] = cluster.BootstrapServers;
        // <snippet>
        builder.Services.AddBroker(builder.Configuration.GetSection("Broker"))
            .AddSerde(Serdes.StrictJson<Quote>())
            .DeclareQueue("quotes")
            .AddReplyHandler<string, Quote, QuoteHandler>("quotes")
            .AddRequester<string, Quote>();
        // </snippet>
        using IHost host = builder.Build();
        await host.StartAsync(token);

        // <snippet>
        var quotes = host.Services.GetRequiredService<IBrokerRequester<string, Quote>>();
        Quote quote = await quotes.RequestAsync("quotes", "pizza", TimeSpan.FromSeconds(30), token);
        // </snippet>
        Assert.Equal(new("pizza", 900), quote);
        await host.StopAsync(token);
    }

    // <snippet>
    public sealed record Quote(string Product, long Cents);

    public sealed class QuoteHandler : IReplyHandler<string, Quote>
    {
        public Task<Quote> HandleAsync(ConsumedRecord<string, string> request, CancellationToken token) =>
            Task.FromResult(new Quote(request.Value!, Cents: 900));
    }
    // </snippet>
}
