using Broker.Metadata;

namespace Broker.Server;

public sealed partial record BrokerEnvironment
{
    /// <summary>Offline access to the log that <see cref="OpenMetadataLog"/> opens; only a recovery needs it.</summary>
    internal IMetadataStore? MetadataStore { get; init; }

    internal IMetadataStore RequireMetadataStore() => MetadataStore
        ?? throw new InvalidOperationException($"A recovery needs an environment with a {nameof(MetadataStore)}.");
}
