using System.Net.Http.Json;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Broker.Aspire.Hosting;
using Broker.Client;
using BrokerApp._1.Worker;
using Xunit;

namespace BrokerApp._1.Tests;

/// <summary>Runs the app host, with the worker and three brokers as processes.</summary>
public sealed class AppTests
{
    [Fact(Timeout = 300_000)]
    public async Task Every_order_is_invoiced_although_a_broker_is_killed()
    {
        CancellationToken token = TestContext.Current.CancellationToken;

        // Any type of the app host's assembly identifies it.
        var builder = await DistributedApplicationTestingBuilder.CreateAsync<global::Projects.Worker>(token);

        // No dashboard runs, so the worker must not export to it.
        builder.CreateResourceBuilder<ProjectResource>("worker").WithEnvironment("OTEL_EXPORTER_OTLP_ENDPOINT", "");
        await using DistributedApplication app = await builder.BuildAsync(token);
        await app.StartAsync(token);
        await app.ResourceNotifications.WaitForResourceHealthyAsync("worker", token);

        using HttpClient http = app.CreateHttpClient("worker", "http");
        for (int id = 0; id < 100; id++)
        {
            (await http.PostAsJsonAsync("/orders", new OrderPlaced(id, Quantity: 2), token)).EnsureSuccessStatusCode();
            if (id == 50)
            {
                var kill = await app.ResourceCommands.ExecuteCommandAsync(
                    "events-1", BrokerResource.KillCommand, token);
                Assert.True(kill.Success, kill.Message);
            }
        }

        string? servers = await app.GetConnectionStringAsync("events", token);
        await using BrokerClient client = await BrokerClient.ConnectAsync(ClientOptions.For(servers!), token);
        await client.ExpectInvoicesAsync(100, token);
    }
}
