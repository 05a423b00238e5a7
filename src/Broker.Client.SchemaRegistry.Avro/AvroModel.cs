using System.Collections;
using Avro;
using Avro.Generic;

namespace Broker.Client.SchemaRegistry.Avro;

/// <summary>Creates the objects that represent Avro values: here, those of Apache.Avro's generic API.</summary>
internal class AvroModel
{
    public static AvroModel Generic { get; } = new();

    public static IReadOnlyDictionary<Schema.Type, Type> Primitives { get; } = new Dictionary<Schema.Type, Type>
    {
        [Schema.Type.Boolean] = typeof(bool),
        [Schema.Type.Int] = typeof(int),
        [Schema.Type.Long] = typeof(long),
        [Schema.Type.Float] = typeof(float),
        [Schema.Type.Double] = typeof(double),
        [Schema.Type.Bytes] = typeof(byte[]),
        [Schema.Type.String] = typeof(string),
    };

    public virtual DefaultWriter WriterFor(Schema schema, bool isKey) => new(schema);

    public virtual object NewRecord(RecordSchema schema) => new GenericRecord(schema);

    public virtual void SetField(object record, int position, object? value) =>
        ((GenericRecord)record).Add(position, value);

    public virtual object NewEnum(EnumSchema schema, string symbol) => new GenericEnum(schema, symbol);

    public virtual object NewFixed(FixedSchema schema, byte[] bytes) => new GenericFixed(schema, bytes);

    public virtual object NewArray(ArraySchema schema, List<object?> items) => items.ToArray();

    public virtual IDictionary NewMap(MapSchema schema) => new Dictionary<string, object?>();
}
