using Broker.Server.Configuration;
using Broker.Server.Partitions;
using Broker.Server.Routing;
using Broker.Server.Routing.Schemas;

namespace Broker.Server.Node;

/// <summary>Connects the schema registry, if the environment has one, to a run of the broker.</summary>
internal sealed class NodeSchemas : IDisposable
{
    private readonly BrokerEnvironment _environment;
    private readonly TaskCompletionSource<ISchemaValidator?> _validator =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <exception cref="Network.ListenerException">The address is in use or not local.</exception>
    public NodeSchemas(BrokerOptions options, BrokerEnvironment environment, NodeSecurity security)
    {
        _environment = environment;
        Registry = environment.OpenSchemaRegistry?.Invoke(options, security.HttpSecurity, environment.Loggers);
        if (Registry is null && options.SchemaRegistry.Bind is not null)
        {
            throw new ConfigurationException(
                [$"{SchemaRegistrySettings.Bind.Key}: call WithSchemaRegistry() on the broker's environment."]);
        }
    }

    public ISchemaRegistry? Registry { get; }

    public Task<ISchemaValidator?> Validator => _validator.Task;

    public void Start(NodeServices services, Router router, NodeParts parts) => _validator.SetResult(Registry?.Start(
        new SchemaRegistryHost(
            new SchemaLog(router, services.CoordinatorTopics.Schemas), services.Authorizer, services.Audit,
            parts.Metrics.Meter, parts.Health, _environment.Scheduler, () => services.Options)));

    public Task StopListeningAsync() => Registry?.StopListeningAsync() ?? Task.CompletedTask;

    public void Dispose() => Registry?.Dispose();
}
