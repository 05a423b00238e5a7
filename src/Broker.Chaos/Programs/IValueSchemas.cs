using Broker.Client;

namespace Broker.Chaos.Programs;

/// <summary>Converts record values with the schema registry of a run.</summary>
internal interface IValueSchemas : IDisposable
{
    /// <summary>Whether the user has given schemas to register.</summary>
    bool HasFiles { get; }

    /// <summary>Registers the user's schemas. Call it before the other methods.</summary>
    Task StartAsync(IReadOnlyList<Uri> registries, ClientOptions connection, CancellationToken token);

    /// <summary>Encodes JSON with the schema of the input, if it has one. Thread-safe.</summary>
    /// <exception cref="Clusters.ClusterException">The value does not match the schema.</exception>
    byte[] Encode(byte[] value);

    /// <summary>Like <see cref="DecodeAsync"/>, but only with the schemas that are loaded. Thread-safe.</summary>
    byte[]? Decode(byte[]? value);

    /// <summary>Returns JSON for a value with a registered schema, and any other value unchanged.</summary>
    /// <exception cref="IOException">The registry is unavailable.</exception>
    Task<byte[]?> DecodeAsync(byte[]? value, CancellationToken token);
}
