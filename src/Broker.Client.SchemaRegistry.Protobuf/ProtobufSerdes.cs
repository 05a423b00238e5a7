using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Broker.Client.SchemaRegistry.Protobuf;

/// <summary>
/// Protobuf serdes with the same bytes as Confluent's, for classes that <c>protoc</c> generated. Each imported file is
/// a subject named by its path. They are thread-safe and cache their schemas, so create each one once.
/// </summary>
public static class ProtobufSerdes
{
    /// <summary>A serde for one message type. Reading a record of another type is an error.</summary>
    public static IAsyncSerde<T> For<T>(ISchemaRegistryClient registry, SchemaSerdeOptions? options = null)
        where T : IMessage<T>, new() => new ProtobufSerde<T>(registry, options, [new T().Descriptor]);

    /// <summary>A serde for a topic with several message types. It writes any message.</summary>
    /// <param name="registry">The registry's client.</param>
    /// <param name="types">The types that it can read, such as <c>Order.Descriptor</c>.</param>
    /// <param name="options">How to find the id to write. Several files need a record name strategy.</param>
    public static IAsyncSerde<IMessage> ForAny(
        ISchemaRegistryClient registry, IEnumerable<MessageDescriptor> types, SchemaSerdeOptions? options = null) =>
        new ProtobufSerde<IMessage>(registry, options, [.. types]);
}
