using System.Net;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Broker.Client;
using Broker.Client.Queues;
using Broker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Broker.Aspire.Hosting;

/// <summary>Adds a cluster to an app host, and declares its contents.</summary>
public static class BrokerClusterExtensions
{
    private const int BrokerCount = 3;

    /// <summary>
    /// Adds three broker processes on loopback, named <c>NAME-1</c> to <c>NAME-3</c>. A published application gets the
    /// parameter <c>NAME-bootstrap-servers</c> instead.
    /// </summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="port">The first of three consecutive Kafka ports. Default: free ports.</param>
    public static IResourceBuilder<BrokerClusterResource> AddBroker(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        if (port is < 1 or > IPEndPoint.MaxPort - BrokerCount + 1)
            throw new ArgumentOutOfRangeException(nameof(port), port, "use 1 to 65533, or null for free ports");
        if (builder.ExecutionContext.IsPublishMode)
        {
            ParameterResource parameter = builder.AddParameter($"{name}-bootstrap-servers").Resource;
            return builder.AddResource(new BrokerClusterResource(name, [], ReferenceExpression.Create($"{parameter}")));
        }

        PortReservation ports = new();
        BrokerResource[] brokers = [.. Enumerable.Range(1, BrokerCount).Select(id => new BrokerResource(
            name, id, builder.AppHostDirectory, new(port + id - 1 ?? Free(), Free(), Free(), Free(), Free())))];
        string servers = string.Join(',', brokers.Select(broker => $"{BrokerResource.Host}:{broker.Ports.Kafka}"));
        IResourceBuilder<BrokerClusterResource> cluster = builder
            .AddResource(new BrokerClusterResource(name, brokers, ReferenceExpression.Create($"{servers}")))
            .WithInitialState(new()
            {
                ResourceType = "Broker",
                State = KnownResourceStates.Starting,
                Properties = [new(CustomResourceKnownProperties.Source, servers)],
            })
            .OnInitializeResource(async (resource, start, token) =>
            {
                CancellationToken stopping = start.Services
                    .GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
                using (ports)
                {
                    await start.Eventing.PublishAsync(
                        new ConnectionStringAvailableEvent(resource, start.Services), token);
                    await new ClusterMonitor(resource, servers, start.Notifications, start.Logger).RunAsync(stopping);
                }
            });
        builder.Services.TryAddSingleton<TemporaryData>();

        // Created before the orchestrator, so that it is disposed after the orchestrator has stopped the brokers.
        builder.Eventing.Subscribe<BeforeStartEvent>(
            (start, _) => Task.FromResult(start.Services.GetRequiredService<TemporaryData>()));
        foreach (BrokerResource broker in brokers)
            BrokerLaunch.Add(builder, cluster.Resource, broker);
        return cluster;

        // Fixed ports are not reserved, and may lie in the range of the free ones.
        int Free() => ports.Next() is var free && free - port is >= 0 and < BrokerCount ? Free() : free;
    }

    /// <summary>
    /// Adds an AMQP URL of the cluster, for clients such as Aspire's RabbitMQ integration. It leads to any running
    /// broker. A published application gets the secret parameter <c>NAME-url</c> instead.
    /// </summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    public static IResourceBuilder<BrokerAmqpResource> AddAmqp(
        this IResourceBuilder<BrokerClusterResource> cluster, [ResourceName] string name)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        IDistributedApplicationBuilder builder = cluster.ApplicationBuilder;
        if (builder.ExecutionContext.IsPublishMode)
        {
            ParameterResource url = builder.AddParameter($"{name}-url", secret: true).Resource;
            return builder.AddResource(
                new BrokerAmqpResource(name, cluster.Resource, ReferenceExpression.Create($"{url}")));
        }

        AmqpBalancer balancer = new(cluster.Resource.Brokers);
        BrokerAmqpResource amqp = new(name, cluster.Resource, ReferenceExpression.Create($"{balancer.Url}"));
        cluster.Resource.Children.Add(amqp);
        return builder.AddResource(amqp)
            .WithInitialState(new()
            {
                ResourceType = "AMQP",
                State = KnownResourceStates.Starting,
                Properties = [new(CustomResourceKnownProperties.Source, balancer.Url)],
            })
            .OnInitializeResource(async (_, start, _) =>
            {
                var lifetime = start.Services.GetRequiredService<IHostApplicationLifetime>();
                using (balancer)
                    await balancer.RunAsync(lifetime.ApplicationStopping);
            });
    }

    /// <summary>Creates a topic before the cluster becomes healthy. An existing topic keeps its settings.</summary>
    /// <exception cref="ArgumentException">The name is empty or already declared.</exception>
    public static IResourceBuilder<BrokerClusterResource> WithTopic(
        this IResourceBuilder<BrokerClusterResource> cluster, string name, TopicSettings? settings = null)
    {
        ThrowIfDeclared(cluster, name);
        cluster.Resource.Topics.Add(name, settings ?? new());
        return cluster;
    }

    /// <summary>Creates a queue before the cluster becomes healthy. An existing queue keeps its settings.</summary>
    /// <exception cref="ArgumentException">The name is empty or already declared.</exception>
    public static IResourceBuilder<BrokerClusterResource> WithQueue(
        this IResourceBuilder<BrokerClusterResource> cluster, string name, QueueSettings? settings = null)
    {
        ThrowIfDeclared(cluster, name);
        cluster.Resource.Queues.Add(name, settings ?? new());
        return cluster;
    }

    /// <summary>Sets a key of every broker's configuration. The brokers validate it when they start.</summary>
    /// <exception cref="ArgumentException">The key is an id, address or directory that the app host sets.</exception>
    public static IResourceBuilder<BrokerClusterResource> WithSetting(
        this IResourceBuilder<BrokerClusterResource> cluster, string key, string value)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentException.ThrowIfNullOrWhiteSpace(key);
        ArgumentNullException.ThrowIfNull(value);
        if (cluster.Resource.Brokers.Any(each => BrokerLaunch.OwnSettings(cluster.Resource, each, "").ContainsKey(key)))
        {
            throw new ArgumentException(
                $"the app host sets '{key}' for each broker; use AddBroker's port or WithDataDirectory", nameof(key));
        }

        cluster.Resource.Settings[key] = value;
        return cluster;
    }

    /// <summary>Keeps the data between runs. A relative path starts at the app host's project directory.</summary>
    public static IResourceBuilder<BrokerClusterResource> WithDataDirectory(
        this IResourceBuilder<BrokerClusterResource> cluster, string path)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        cluster.Resource.DataDirectory = Path.GetFullPath(path, cluster.ApplicationBuilder.AppHostDirectory);
        return cluster;
    }

    private static void ThrowIfDeclared(IResourceBuilder<BrokerClusterResource> cluster, string name)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        if (cluster.Resource.Topics.ContainsKey(name) || cluster.Resource.Queues.ContainsKey(name))
        {
            throw new ArgumentException(
                $"'{cluster.Resource.Name}' already has a topic or queue '{name}'; declare it once", nameof(name));
        }
    }
}
