using System.Collections.Concurrent;
using Avro;
using Avro.IO;
using Avro.Specific;

namespace Broker.Client.SchemaRegistry.Avro;

/// <summary>Refuses a subclass of a generated class if the schema would omit some of its data. Thread-safe.</summary>
internal sealed class WholeRecordWriter(Schema root) : SpecificDefaultWriter(root)
{
    private readonly ConcurrentDictionary<(Type Class, string Schema), string?> _omitted = [];

    protected override void WriteRecord(RecordSchema schema, object value, Encoder encoder)
    {
        if (value is ISpecificRecord record && value.GetType().BaseType != typeof(object)
            && _omitted.GetOrAdd((value.GetType(), schema.Fullname), FindOmitted, (record, schema)) is { } member)
        {
            throw new InvalidDataException(
                $"a {value.GetType().Name} would lose '{member}', which schema {schema.Fullname} lacks; "
                + "add the field, or send the value with a schema and a serde of its own");
        }

        base.WriteRecord(schema, value, encoder);
    }

    private static string? FindOmitted((Type Class, string) key, (ISpecificRecord Value, RecordSchema Schema) write)
    {
        IEnumerable<string> fields = (write.Value.Schema as RecordSchema)?.Fields.Select(each => each.Name) ?? [];
        IEnumerable<string> added =
            from property in key.Class.GetProperties()
            where property.CanWrite && property.DeclaringType!.IsSubclassOf(SchemaOwner(key.Class))
                && !property.DeclaringType.Assembly.IsDynamic && !property.PropertyType.IsAssignableTo(typeof(Delegate))
            select property.Name;
        return fields.Concat(added).FirstOrDefault(name => !write.Schema.Contains(name));
    }

    private static Type SchemaOwner(Type type) => type.GetInterfaceMap(typeof(ISpecificRecord)).TargetMethods
        .First(method => method.ReturnType == typeof(Schema)).DeclaringType!;
}
