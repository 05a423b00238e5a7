using System.Reflection;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

namespace Broker.Aspire.Hosting;

/// <summary>Describes one <c>broker serve</c> process to the orchestrator.</summary>
internal static class BrokerLaunch
{
    public static void Add(IDistributedApplicationBuilder builder, BrokerClusterResource cluster, BrokerResource broker)
    {
        builder.AddResource(broker)
            .WithParentRelationship(cluster)
            .WithArgs(FindBroker(builder.AppHostAssembly), "serve")
            .WithArgs(context =>
            {
                string root = cluster.DataDirectory
                    ?? context.ExecutionContext.Services.GetRequiredService<TemporaryData>().Root;
                foreach ((string key, string value) in cluster.Settings.Concat(OwnSettings(cluster, broker, root)))
                {
                    context.Args.Add("--set");
                    context.Args.Add($"{key}={value}");
                }
            })
            .WithListener("kafka", "tcp", broker.Ports.Kafka)
            .WithListener("http", "http", broker.Ports.Http)
            .WithListener("amqp", "amqp", broker.Ports.Amqp)
            .WithListener("schema-registry", "http", broker.Ports.SchemaRegistry)
            .WithUrlForEndpoint("http", url => url.DisplayText = "Console")
            .WithUrlForEndpoint("amqp", url => url.DisplayLocation = UrlDisplayLocation.DetailsOnly)
            .WithUrlForEndpoint("schema-registry", url => url.DisplayLocation = UrlDisplayLocation.DetailsOnly)
            .WithHttpHealthCheck("/health/ready", endpointName: "http")
            .WithOtlpExporter()
            .WithEnvironment(context =>
            {
                // Aspire supplies the dashboard's default address even when no dashboard runs, as in tests.
                if (context.ExecutionContext.Services.GetService<DistributedApplicationOptions>()
                    is { DisableDashboard: true })
                {
                    context.EnvironmentVariables.Remove("OTEL_EXPORTER_OTLP_ENDPOINT");
                }
            })
            .WithCommand(BrokerResource.KillCommand, "Kill", BrokerProcess.KillAsync, new CommandOptions
            {
                // The button's only label.
                Description = "Kill the process without a controlled shutdown. Start brings it back with its data.",
                IconName = "Flash",
                IsHighlighted = true,
                UpdateState = context => context.ResourceSnapshot.State?.Text == KnownResourceStates.Running
                    ? ResourceCommandState.Enabled
                    : ResourceCommandState.Disabled,
            });
    }

    /// <summary>The settings that the app host assigns, which the user cannot override.</summary>
    public static Dictionary<string, string> OwnSettings(
        BrokerClusterResource cluster, BrokerResource broker, string root)
    {
        IEnumerable<string> voters = cluster.Brokers.Select(each => $"{each.Id}@{Address(each.Ports.Peer)}");
        return new()
        {
            ["broker.id"] = $"{broker.Id}",
            ["data.dir"] = Path.Combine(root, broker.Name),
            ["metadata.voters"] = string.Join(',', voters),
            ["listeners.client.bind"] = Address(broker.Ports.Kafka),
            ["peer.bind"] = Address(broker.Ports.Peer),
            ["http.bind"] = Address(broker.Ports.Http),
            ["amqp.bind"] = Address(broker.Ports.Amqp),
            ["schema.registry.bind"] = Address(broker.Ports.SchemaRegistry),
        };

        static string Address(int port) => $"{BrokerResource.Host}:{port}";
    }

    // A proxy would keep accepting connections for a killed broker.
    private static IResourceBuilder<BrokerResource> WithListener(
        this IResourceBuilder<BrokerResource> broker, string name, string scheme, int port) => broker
        .WithEndpoint(port, port, scheme, name, isProxied: false)
        .WithEndpoint(name, endpoint => endpoint.TargetHost = BrokerResource.Host);

    private static string FindBroker(Assembly? appHost)
    {
        string path = appHost?.GetCustomAttributes<AssemblyMetadataAttribute>()
            .FirstOrDefault(attribute => attribute.Key == "BrokerPath")?.Value
            ?? throw new InvalidOperationException("the app host does not record the broker's path; reference the "
                + "package Broker.Aspire.Hosting with its build assets, and leave GenerateAssemblyInfo on");
        return File.Exists(path) ? path : throw new FileNotFoundException(
            $"the broker is missing at {path}; restore and rebuild the app host on this machine", path);
    }
}
