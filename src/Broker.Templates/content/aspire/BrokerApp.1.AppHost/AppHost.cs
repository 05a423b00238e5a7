using System.Net.Http.Json;
using Broker.Aspire.Hosting;

IDistributedApplicationBuilder builder = DistributedApplication.CreateBuilder(args);

var events = builder.AddBroker("events");

builder.AddProject<Projects.Worker>("worker", launchProfileName: null)
    .WithReference(events)
    .WaitFor(events)
    .WithHttpEndpoint()
    .WithHttpHealthCheck("/health")
    .WithUrlForEndpoint("http", link => link.Url = "/health")
    .WithHttpCommand("/orders", "Place an order", commandOptions: new()
    {
        IconName = "Cart",
        IsHighlighted = true,
        PrepareRequest = context =>
        {
            context.Request.Content = JsonContent.Create(new { Id = Random.Shared.Next(), Quantity = 2 });
            return Task.CompletedTask;
        },
    });

await builder.Build().RunAsync();
