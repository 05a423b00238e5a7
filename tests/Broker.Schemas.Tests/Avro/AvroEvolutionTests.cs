using Avro;
using Avro.Generic;
using Avro.IO;
using static Broker.Schemas.Tests.Samples;

namespace Broker.Schemas.Tests;

/// <summary>Random versions of random schemas, with Apache.Avro as the writer and the reader.</summary>
public sealed class AvroEvolutionTests
{
    [Fact]
    public void Data_of_one_schema_can_be_read_with_every_compatible_one()
    {
        int compatible = 0, incompatible = 0;
        foreach (int seed in Search.Seeds(Tier.FixedSeeds(7_000), first: 0))
        {
            string writerText = Quoted(RecordType(new Choices(seed, 0, 4), "R", 0).Type);
            string readerText = Quoted(RecordType(new Choices(seed, 1, 4), "R", 0).Type);
            var writer = Parse(SchemaFormat.Avro, writerText);
            bool canRead = Parse(SchemaFormat.Avro, readerText).CheckCanRead(writer).Count == 0;
            compatible += canRead && readerText != writerText ? 1 : 0;
            incompatible += canRead ? 0 : 1;
            var failure = Record.Exception(() => Exchange(writer, canRead ? readerText : writerText, new Random(seed)));
            Assert.True(failure is null, $"seed {seed}\nwriter {writerText}\nreader {readerText}\n{failure}");
        }

        Assert.InRange(Math.Min(compatible, incompatible), Tier.FixedSeeds(700), int.MaxValue);
    }

    private static void Exchange(ParsedSchema ours, string readerText, Random random)
    {
        var (writer, reader) = (Schema.Parse(ours.Canonical), Schema.Parse(readerText));
        for (int i = 0; i < 8; i++)
        {
            using var stream = new MemoryStream();
            new GenericWriter<object?>(writer).Write(Value(writer, random), new BinaryEncoder(stream));
            byte[] payload = stream.ToArray();
            Assert.Equal(payload, ours.FromJson(ours.ToJson(payload)));

            // This overload decodes without first asking the library's own, unreliable CanRead.
            stream.Position = 0;
            new DefaultReader(writer, reader).Read(null, writer, reader, new BinaryDecoder(stream));
            Assert.Equal(payload.Length, stream.Position);
        }
    }

    private static (string Type, string Default) RecordType(Choices choose, string name, int depth)
    {
        var fields = Enumerable.Range(0, 4).Select(i => $"{name}_{i}").Where(place => choose.Next(place + "?", 4) > 0)
            .Select(place => (Name: place, Of: AnyType(choose, place, depth + 1, inUnion: false))).ToList();
        string declared = string.Join(',', fields.Select(field =>
            $"{{'name':'{field.Name}','type':{field.Of.Type}" +
            (choose.Next(field.Name + "=", 3) > 0 ? $",'default':{field.Of.Default}}}" : "}")));
        return (
            $"{{'type':'record','name':'{name}','fields':[{declared}]}}",
            $"{{{string.Join(',', fields.Select(field => $"'{field.Name}':{field.Of.Default}"))}}}");
    }

    private static (string Type, string Default) AnyType(Choices choose, string place, int depth, bool inUnion)
    {
        if (!inUnion && choose.Next(place + "|", 4) == 0)
        {
            string second = AnyType(choose, place, depth, inUnion: true).Type;
            return ($"['null',{second}{choose.Pick(place + "+", "", ",'boolean'")}]", "null");
        }

        return choose.Next(place, depth < 3 ? 9 : 6) switch
        {
            0 => ("'string'", "'a'"),
            1 => ($"{{'type':'fixed','name':'{place}','size':{choose.Next(place + "#", 2) + 1}}}",
                $"'{Times("x", choose.Next(place + "#", 2) + 1)}'"),
            2 => ($"{{'type':'enum','name':'{place}','symbols':" +
                choose.Pick(place + "#", "['A']", "['A','B']", "['C','B','A']") +
                $"{choose.Pick(place + "!", "", ",'default':'A'")}}}", "'A'"),
            6 => ($"{{'type':'array','items':{AnyType(choose, place + "i", depth + 1, false).Type}}}", "[]"),
            7 => ($"{{'type':'map','values':{AnyType(choose, place + "v", depth + 1, false).Type}}}", "{}"),
            8 => RecordType(choose, place, depth),
            _ => (choose.Pick(place + "#", "'int'", "'long'", "'float'", "'double'"),
                choose.Pick(place + "#", "1", "1", "1.5", "1.5")),
        };
    }

    private static object? Value(Schema schema, Random random)
    {
        switch (schema)
        {
            case RecordSchema type:
                var record = new GenericRecord(type);
                type.Fields.ForEach(field => record.Add(field.Name, Value(field.Schema, random)));
                return record;
            case UnionSchema union:
                return Value(union[random.Next(union.Count)], random);
            case ArraySchema array:
                return Enumerable.Range(0, random.Next(3)).Select(_ => Value(array.ItemSchema, random)).ToArray();
            case MapSchema map:
                return Enumerable.Range(0, random.Next(3))
                    .ToDictionary(i => $"k{i}", _ => Value(map.ValueSchema, random));
            case EnumSchema symbols:
                return new GenericEnum(symbols, symbols[random.Next(symbols.Count)]);
            case FixedSchema size:
                return new GenericFixed(size, [.. Enumerable.Range(0, size.Size).Select(_ => (byte)random.Next(256))]);
            default:
                return schema.Tag switch
                {
                    Schema.Type.Boolean => random.Next(2) == 0,
                    Schema.Type.Int => random.Next(int.MinValue, int.MaxValue) >> random.Next(32),
                    Schema.Type.Long => random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(64),
                    Schema.Type.Float => random.NextSingle(),
                    Schema.Type.Double => random.Pick(random.NextDouble(), -0.0, double.NegativeInfinity, 1e300),
                    Schema.Type.String => random.Pick("", "a\"\n", "é😀"),
                    _ => (object?)null,
                };
        }
    }
}
