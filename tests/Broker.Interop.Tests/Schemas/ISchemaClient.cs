namespace Broker.Interop.Tests.Schemas;

/// <summary>A client library with registry serdes. Each call starts with empty schema caches.</summary>
internal interface ISchemaClient
{
    string Name { get; }

    bool Supports(SchemaTopic topic) => true;

    /// <summary>Sends one record with its id as the key.</summary>
    Task WriteAsync(SchemaTopic topic, int version, Order order);

    /// <summary>Reads the first records of a topic, in any order.</summary>
    Task<Order[]> ReadAsync(SchemaTopic topic, int count);
}
