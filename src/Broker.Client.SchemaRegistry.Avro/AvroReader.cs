using System.Buffers.Binary;
using System.Collections;
using System.Text;
using Avro;
using Avro.Util;

namespace Broker.Client.SchemaRegistry.Avro;

/// <summary>
/// Decodes one payload and resolves it to the reader's schema, within limits on depth and on the number of values.
/// Apache.Avro's readers have no limits, and reject or misread changes that the specification allows.
/// </summary>
internal ref struct AvroReader
{
    private const int MaxDepth = 100;

    // A null or an empty record takes no bytes, so ten bytes could announce 2^62 of them.
    private const long FreeValues = 100_000;
    private const long ValuesPerByte = 4;

    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private readonly AvroModel _model;
    private ReadOnlySpan<byte> _rest;
    private long _valuesLeft;
    private int _depth;
    private (RecordSchema Record, Field Field)? _at;

    private AvroReader(ReadOnlySpan<byte> payload, AvroModel model)
    {
        _rest = payload;
        (_model, _valuesLeft) = (model, FreeValues + (ValuesPerByte * payload.Length));
    }

    /// <exception cref="InvalidDataException">The payload is corrupt, too complex, or not for this reader.</exception>
    public static object? Read(ReadOnlySpan<byte> payload, Schema writer, Schema reader, AvroModel model)
    {
        if (writer.Tag == Schema.Type.Bytes)
            return reader.Tag == Schema.Type.String ? Utf8.GetString(payload) : payload.ToArray();
        AvroReader input = new(payload, model);
        object? value = input.Value(writer, reader);
        return input._rest.IsEmpty ? value : throw input.Error($"{input._rest.Length} bytes follow the value");
    }

    private readonly InvalidDataException Error(string reason) =>
        new(_at is { } at ? $"Avro field {at.Record.Name}.{at.Field.Name}: {reason}" : $"Avro data: {reason}");

    /// <param name="writer">The type in the payload.</param>
    /// <param name="reader">The type to return; null to skip the value.</param>
    private object? Value(Schema writer, Schema? reader)
    {
        if (--_valuesLeft < 0)
            throw Error("the payload announces far more values than it has bytes");
        bool isSame = ReferenceEquals(writer, reader);
        if (writer is UnionSchema union)
            writer = union[Index(union.Count)];
        if (reader is not null)
        {
            reader = isSame ? writer : AvroResolution.Match(writer, reader)
                ?? throw Error($"the writer's {writer.Fullname} can't be read as the reader's {reader.Fullname}");
        }

        if (reader is not LogicalSchema logical)
            return Plain(AvroResolution.Underlying(writer), reader, _model);
        if (logical.LogicalType is UnknownLogicalType)
            return Plain(AvroResolution.Underlying(writer), logical.BaseSchema, _model);
        object? plain = Plain(AvroResolution.Underlying(writer), logical.BaseSchema, AvroModel.Generic);
        return logical.LogicalType.ConvertToLogicalValue(plain, logical);
    }

    private object? Plain(Schema writer, Schema? reader, AvroModel model)
    {
        switch (writer.Tag)
        {
            case Schema.Type.Null:
                return null;
            case Schema.Type.Boolean:
                return Take(1)[0] switch { 0 => false, 1 => true, _ => throw Error("a boolean is neither 0 nor 1") };
            case Schema.Type.Int or Schema.Type.Long:
                return Integer(writer.Tag, reader?.Tag);
            case Schema.Type.Float:
                float single = BinaryPrimitives.ReadSingleLittleEndian(Take(4));
                return reader?.Tag == Schema.Type.Double ? (double)single : (object)single;
            case Schema.Type.Double:
                return BinaryPrimitives.ReadDoubleLittleEndian(Take(8));
            case Schema.Type.Bytes or Schema.Type.String:
                ReadOnlySpan<byte> bytes = Take(Long());
                return reader is null ? null : reader.Tag == Schema.Type.String ? Text(bytes) : bytes.ToArray();
            case Schema.Type.Fixed:
                return Fixed((FixedSchema)writer, (FixedSchema?)reader, model);
            case Schema.Type.Enumeration:
                return Symbol((EnumSchema)writer, (EnumSchema?)reader);
        }

        if (++_depth > MaxDepth)
            throw Error($"the value is nested more than {MaxDepth} levels deep");
        object? nested = writer switch
        {
            ArraySchema array => Items(array, (ArraySchema?)reader),
            MapSchema map => Entries(map, (MapSchema?)reader),
            RecordSchema record => Record(record, (RecordSchema?)reader),
            _ => throw Error($"the type {writer.Tag} is not valid here"),
        };
        _depth--;
        return nested;
    }

    private object Integer(Schema.Type writer, Schema.Type? reader)
    {
        long number = Long();
        if (writer == Schema.Type.Int && number != (int)number)
            throw Error($"{number} is not an int");
        return reader switch
        {
            Schema.Type.Int => (object)(int)number,
            Schema.Type.Float => (object)(float)number,
            Schema.Type.Double => (object)(double)number,
            _ => (object)number,
        };
    }

    private object? Fixed(FixedSchema writer, FixedSchema? reader, AvroModel model)
    {
        ReadOnlySpan<byte> bytes = Take(writer.Size);
        return reader is null ? null
            : reader.Size == writer.Size ? model.NewFixed(reader, bytes.ToArray())
            : throw Error($"the writer's {writer.Name} has {writer.Size} bytes, and the reader's {reader.Size}");
    }

    private object? Symbol(EnumSchema writer, EnumSchema? reader)
    {
        string symbol = writer[Index(writer.Count)];
        if (reader is null)
            return null;
        string? known = reader.Contains(symbol) ? symbol : reader.Default;
        return _model.NewEnum(
            reader, known ?? throw Error($"the reader's {reader.Name} has no symbol {symbol} and no default"));
    }

    private object? Items(ArraySchema writer, ArraySchema? reader)
    {
        List<object?> items = [];
        for (long left = BlockCount(); left > 0; left = left > 1 ? left - 1 : BlockCount())
        {
            object? item = Value(writer.ItemSchema, reader?.ItemSchema);
            if (reader is not null)
                items.Add(item);
        }

        return reader is null ? null : _model.NewArray(reader, items);
    }

    private IDictionary? Entries(MapSchema writer, MapSchema? reader)
    {
        IDictionary? entries = reader is null ? null : _model.NewMap(reader);
        for (long left = BlockCount(); left > 0; left = left > 1 ? left - 1 : BlockCount())
        {
            string key = Text(Take(Long()));
            object? value = Value(writer.ValueSchema, reader?.ValueSchema);
            entries?[key] = value;
        }

        return entries;
    }

    private object? Record(RecordSchema writer, RecordSchema? reader)
    {
        object? record = reader is null ? null : _model.NewRecord(reader);
        bool isSame = ReferenceEquals(writer, reader);
        int count = isSame ? 0 : reader?.Count ?? 0;
        Span<bool> isSet = count <= 128 ? stackalloc bool[count] : new bool[count];
        (RecordSchema, Field)? outer = _at;
        foreach (Field written in writer.Fields)
        {
            _at = (writer, written);
            Field? field = reader is null ? null : isSame ? written : AvroResolution.Match(written, writer, reader);
            object? value = Value(written.Schema, field?.Schema);
            if (field is null)
                continue;
            _model.SetField(record!, field.Pos, value);
            if (!isSame)
                isSet[field.Pos] = true;
        }

        for (int position = 0; position < count; position++)
        {
            if (!isSet[position])
                _model.SetField(record!, position, Default(reader!, reader!.Fields[position]));
        }

        _at = outer;
        return record;
    }

    private object? Default(RecordSchema record, Field field)
    {
        _at = (record, field);
        if (field.DefaultValue is null)
            throw Error("the writer's schema lacks it, and the reader's has no default");
        AvroReader encoded = new(AvroDefaults.Of(field), _model) { _at = _at };
        return encoded.Value(field.Schema, field.Schema);
    }

    private long BlockCount()
    {
        long count = Long();
        if (count >= 0)
            return count;
        Long(); // the block's size in bytes
        return count == long.MinValue ? throw Error("a block has an invalid count") : -count;
    }

    private int Index(int count) => Long() is var index && (ulong)index < (ulong)count
        ? (int)index
        : throw Error($"a union or enum of {count} members has no index {index}");

    private long Long()
    {
        ulong bits = 0;
        for (int shift = 0; shift < 70; shift += 7)
        {
            byte next = Take(1)[0];
            bits |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                return (long)(bits >> 1) ^ -(long)(bits & 1);
        }

        throw Error("a number has more than 10 bytes");
    }

    private readonly string Text(scoped ReadOnlySpan<byte> bytes) =>
        System.Text.Unicode.Utf8.IsValid(bytes) ? Utf8.GetString(bytes) : throw Error("a string is not UTF-8");

    private ReadOnlySpan<byte> Take(long count)
    {
        if ((ulong)count > (ulong)_rest.Length)
            throw Error($"it needs {count} more bytes, but the payload has {_rest.Length}");
        ReadOnlySpan<byte> taken = _rest[..(int)count];
        _rest = _rest[(int)count..];
        return taken;
    }
}
