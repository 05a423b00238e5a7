using System.Diagnostics.CodeAnalysis;
using Avro;
using Avro.Generic;
using Avro.Specific;

namespace Broker.Client.SchemaRegistry.Avro;

/// <summary>
/// Avro serdes with the same bytes as Confluent's. They are thread-safe and cache their schemas, so create each one
/// once. A record is read with its writer's schema, and converted to the reader's by Avro's resolution rules.
/// </summary>
public static class AvroSerdes
{
    private const string UsesReflection = "Finds generated classes by the names in their schema.";

    /// <summary>A serde for a class that <c>avrogen</c> generated. Its schema is the reader's.</summary>
    [RequiresUnreferencedCode(UsesReflection)]
    [RequiresDynamicCode(UsesReflection)]
    public static IAsyncSerde<T> Specific<T>(ISchemaRegistryClient registry, SchemaSerdeOptions? options = null)
        where T : ISpecificRecord, new()
    {
        Schema schema = new T().Schema;
        return new AvroSerde<T>(registry, options, _ => schema, schema, new SpecificModel(schema, typeof(T)));
    }

    /// <summary>A serde for records that carry their schema. Each is written with its own.</summary>
    /// <param name="registry">The registry's client.</param>
    /// <param name="readerSchema">What records are converted to. Null returns each with its writer's schema.</param>
    /// <param name="options">How to find the id to write.</param>
    public static IAsyncSerde<GenericRecord> Generic(
        ISchemaRegistryClient registry, RecordSchema? readerSchema = null, SchemaSerdeOptions? options = null) =>
        new AvroSerde<GenericRecord>(registry, options, record => record.Schema, readerSchema, AvroModel.Generic);

    /// <summary>A serde for <c>string</c>, <c>byte[]</c>, <c>bool</c>, <c>int</c>, <c>long</c> or a float.</summary>
    /// <exception cref="ArgumentException">Avro has no such primitive type.</exception>
    public static IAsyncSerde<T> Primitive<T>(ISchemaRegistryClient registry, SchemaSerdeOptions? options = null)
    {
        Schema schema = PrimitiveSchema.Create(AvroModel.Primitives.Where(each => each.Value == typeof(T))
            .Select(each => (Schema.Type?)each.Key).SingleOrDefault()
            ?? throw new ArgumentException($"{typeof(T).Name} is not an Avro primitive; use Specific or Generic"));
        return new AvroSerde<T>(registry, options, _ => schema, schema, AvroModel.Generic);
    }
}
