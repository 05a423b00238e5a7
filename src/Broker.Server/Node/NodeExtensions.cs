using Broker.Server.Configuration;
using Broker.Server.Extensions;
using Broker.Server.Partitions;
using Broker.Server.Routing.Schemas;

namespace Broker.Server.Node;

/// <summary>Takes the extensions through one run of a broker.</summary>
internal sealed class NodeExtensions : IDisposable
{
    private readonly List<IBrokerExtension> _extensions = [];
    private readonly TaskCompletionSource<ISchemaValidator?> _validator =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <exception cref="ConfigurationException">The config needs an extension that has no factory.</exception>
    /// <exception cref="Network.ListenerException">An address is in use or not local.</exception>
    public NodeExtensions(IReadOnlyDictionary<ExtensionId, ExtensionFactory> factories, ExtensionContext context)
    {
        Context = context;
        try
        {
            foreach (ExtensionId id in Enum.GetValues<ExtensionId>())
            {
                ExtensionFactory? create = factories.GetValueOrDefault(id);
                if (create is null && SettingThatNeeds(id, context.Options) is { } key)
                    throw new ConfigurationException([$"{key}: call With{id}() on the broker's environment."]);
                if (create?.Invoke(context) is { } extension)
                    _extensions.Add(extension);
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public ExtensionContext Context { get; }

    /// <summary>Completes once the extensions have started; with null if there is no schema registry.</summary>
    public Task<ISchemaValidator?> Validator => _validator.Task;

    /// <summary>The extension that implements <typeparamref name="T"/>, or null. Any thread.</summary>
    public T? Find<T>()
        where T : class => _extensions.OfType<T>().FirstOrDefault();

    public void Attach(StorageHost host) => _extensions.ForEach(extension => extension.Attach(host));

    public void Start(ExtensionHost host)
    {
        _extensions.ForEach(extension => extension.Start(host));
        _validator.SetResult(Find<ISchemaRegistry>()?.Validator);
    }

    public async Task StopAsync()
    {
        foreach (IBrokerExtension extension in Enumerable.Reverse(_extensions))
            await extension.StopAsync();
    }

    public void Dispose()
    {
        foreach (IBrokerExtension extension in Enumerable.Reverse(_extensions))
            extension.Dispose();
    }

    private static string? SettingThatNeeds(ExtensionId id, BrokerOptions options) => id switch
    {
        ExtensionId.Tiering when options.RemoteStorage.IsEnabled => "remote.storage.url",
        ExtensionId.SchemaRegistry when options.SchemaRegistry.Bind is not null => "schema.registry.bind",
        ExtensionId.Amqp when options.Amqp.Bind is not null => "amqp.bind",
        _ => null,
    };
}
