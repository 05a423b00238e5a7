using Broker.Aspire.Hosting;
using Microsoft.Extensions.Configuration;
using Orders.AppHost;

IDistributedApplicationBuilder builder = DistributedApplication.CreateBuilder(args);
DirectoryInfo databases = Directory.CreateTempSubdirectory("orders-");

var events = builder.AddBroker("events")
    .WithTopic("orders", new() { Partitions = 6 })
    .WithTopic("payments", new() { Partitions = 6 });

var setup = AddCommand("create-databases");
AddService("order-service");
AddService("worker").WithReplicas(3);
var audit = AddService("audit");

try
{
    await using DistributedApplication app = builder.Build();
    if (builder.Configuration.GetValue<bool>("kill-broker"))
        return await UnattendedRun.RunAsync(app, audit.Resource, events.Resource.Brokers[0]);
    await app.RunAsync();
    return 0;
}
finally
{
    databases.Delete(recursive: true);
}

IResourceBuilder<ProjectResource> AddCommand(string name) => builder.AddProject<Projects.Orders>(name)
    .WithArgs(name, databases.FullName, "--orders", builder.Configuration["orders"] ?? "2000", "--rate", "20");

IResourceBuilder<ProjectResource> AddService(string name) =>
    AddCommand(name).WithReference(events).WaitFor(events).WaitForCompletion(setup);
