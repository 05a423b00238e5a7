using System.Collections;
using System.Collections.Concurrent;
using Avro;
using Avro.Generic;
using Avro.Specific;
using Avro.Util;

namespace Broker.Client.SchemaRegistry.Avro;

/// <summary>Creates the classes that <c>avrogen</c> generates. It sees only the reader's schema. Thread-safe.</summary>
internal sealed class SpecificModel(Schema root, Type rootType) : AvroModel
{
    private readonly ConcurrentDictionary<Schema, Type> _classes = new(ReferenceEqualityComparer.Instance);
    private readonly WholeRecordWriter _writer = new(root);
    private readonly SpecificDefaultWriter _keyWriter = new(root);

    public override DefaultWriter WriterFor(Schema schema, bool isKey) => isKey ? _keyWriter : _writer;

    public override object NewRecord(RecordSchema schema) => New(schema);

    public override void SetField(object record, int position, object? value) =>
        ((ISpecificRecord)record).Put(position, value);

    public override object NewEnum(EnumSchema schema, string symbol) =>
        Enum.ToObject(ClassOf(schema), schema.Ordinal(symbol));

    public override object NewFixed(FixedSchema schema, byte[] bytes)
    {
        var value = (SpecificFixed)New(schema);
        value.Value = bytes;
        return value;
    }

    public override object NewArray(ArraySchema schema, List<object?> items)
    {
        var list = (IList)New(schema);
        items.ForEach(item => list.Add(item));
        return list;
    }

    public override IDictionary NewMap(MapSchema schema) => (IDictionary)New(schema);

    private object New(Schema schema) => Activator.CreateInstance(ClassOf(schema))!;

    private Type ClassOf(Schema schema) => _classes.GetOrAdd(schema, static (key, self) => self.FindClass(key), this);

    private Type FindClass(Schema schema) => schema switch
    {
        ArraySchema array => typeof(List<>).MakeGenericType(DeclaredType(array.ItemSchema)),
        MapSchema map => typeof(Dictionary<,>).MakeGenericType(typeof(string), DeclaredType(map.ValueSchema)),
        _ when schema.Fullname == root.Fullname => rootType,
        _ => rootType.Assembly.GetType(schema.Fullname) ?? ObjectCreator.Instance.GetType(schema.Fullname, schema.Tag),
    };

    /// <summary>The type that generated code declares for an item.</summary>
    private Type DeclaredType(Schema schema) => schema switch
    {
        ArraySchema array => typeof(IList<>).MakeGenericType(DeclaredType(array.ItemSchema)),
        MapSchema map => typeof(IDictionary<,>).MakeGenericType(typeof(string), DeclaredType(map.ValueSchema)),
        UnionSchema { Schemas: [{ Tag: Schema.Type.Null }, var other] } => NullableType(other),
        UnionSchema { Schemas: [var other, { Tag: Schema.Type.Null }] } => NullableType(other),
        LogicalSchema { LogicalType: UnknownLogicalType } unknown => DeclaredType(unknown.BaseSchema),
        LogicalSchema logical => logical.LogicalType.GetCSharpType(false),
        NamedSchema => ClassOf(schema),
        _ => Primitives.GetValueOrDefault(schema.Tag, typeof(object)),
    };

    private Type NullableType(Schema schema)
    {
        Type type = DeclaredType(schema);
        return type.IsValueType ? typeof(Nullable<>).MakeGenericType(type) : type;
    }
}
