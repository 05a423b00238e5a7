using System.Collections;
using Avro;
using Avro.Generic;
using Avro.IO;
using Avro.Specific;
using Broker.Client.SchemaRegistry.Avro;

namespace Broker.Client.SchemaRegistry.Tests;

public sealed class AvroSerdesTests : SerdeTest
{
    private const string Node = """{"type":"record","name":"N","fields":[{"name":"next","type":["null","N"]}]}""";
    private const string Everything = """
        [{"name":"flag","type":"boolean"},{"name":"small","type":"int"},{"name":"large","type":"long"},
         {"name":"single","type":"float"},{"name":"double","type":"double"},{"name":"text","type":"string"},
         {"name":"data","type":"bytes"},{"name":"hash","type":{"type":"fixed","name":"Hash","size":2}},
         {"name":"color","type":{"type":"enum","name":"Color","symbols":["RED","BLUE"]}},
         {"name":"list","type":{"type":"array","items":["null","long","int"]}},
         {"name":"map","type":{"type":"map","values":"string"}},
         {"name":"time","type":["null",{"type":"long","logicalType":"timestamp-millis"}]},
         {"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":6,"scale":2}}]
        """;

    [Fact]
    public async Task A_subclass_is_refused_if_the_schema_lacks_its_data()
    {
        var serde = AvroSerdes.Specific<Crate>(Registry);
        Assert.Equal(await WriteAsync(serde, new Crate()), await WriteAsync(serde, new PlainCrate()));

        foreach (Crate crate in (Crate[])[new ColdCrate(), new() { Parts = { ["a"] = new ColdCrate() } }])
        {
            Exception error = await Assert.ThrowsAnyAsync<Exception>(() => WriteAsync(serde, crate));
            Assert.Contains("would lose 'Degrees'", error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_nested_generic_record_is_refused_if_it_has_more_fields_than_declared()
    {
        const string Inner = """{"type":"record","name":"In","fields":[]}""";
        GenericRecord wider = new((RecordSchema)Schema.Parse(Inner.Replace("[]", """[{"name":"a","type":"int"}]""")));
        GenericRecord outer = new((RecordSchema)Schema.Parse(
            $$"""{"type":"record","name":"Out","fields":[{"name":"in","type":{{Inner}} }]}"""));
        wider.Add("a", 1);
        outer.Add("in", wider);

        await Assert.ThrowsAnyAsync<AvroException>(() => WriteAsync(AvroSerdes.Generic(Registry), outer));
    }

    [Fact]
    public async Task Every_type_has_the_bytes_of_Apache_Avro_and_is_read_back()
    {
        GenericRecord record = Sample();
        MemoryStream expected = new();
        new GenericDatumWriter<GenericRecord>(record.Schema).Write(record, new BinaryEncoder(expected));
        var serde = AvroSerdes.Generic(Registry);

        byte[] data = await WriteAsync(serde, record);

        Assert.Equal(Framed(1, expected.ToArray()), data);
        Assert.Equal(Show(record), Show(await ReadAsync(serde, data)));
    }

    [Fact]
    public async Task A_whole_value_of_bytes_has_no_length()
    {
        var serde = AvroSerdes.Primitive<byte[]>(Registry);

        Assert.Equal(Framed(1, 7, 8), await WriteAsync(serde, [7, 8]));
        Assert.Equal([7, 8], await ReadAsync(serde, Framed(1, 7, 8)));
        Assert.Throws<ArgumentException>(() => AvroSerdes.Primitive<Guid>(Registry));
    }

    // The quotes are single. Each case is a field of the writer, one of the reader, the payload, and the result.
    [Theory]
    [InlineData("'int'", "'double'", "02", "Double 1")]
    [InlineData("'int'", "['null','long','int']", "02", "Int32 1")]
    [InlineData("'int'", "['null','string','float']", "02", "Single 1")]
    [InlineData("['null','int']", "'long'", "0202", "Int64 1")]
    [InlineData("'string'", "'bytes'", "0261", "[Byte 97]")]
    [InlineData("'bytes'", "['null','string']", "0261", "String a")]
    [InlineData("{'type':'int','logicalType':'date'}", "'long'", "02", "Int64 1")]
    [InlineData("'int'", "{'type':'int','logicalType':'time-millis'}", "D00F", "TimeSpan 00:00:01")]
    [InlineData("{'type':'int','logicalType':'ours'}", "{'type':'int','logicalType':'ours'}", "02", "Int32 1")]
    [InlineData(
        "{'type':'array','items':'int'}", "{'type':'array','items':'long'}", "010202020400", "[Int64 1,Int64 2]")]
    [InlineData(
        "{'type':'enum','name':'E','symbols':['A','B']}", "{'type':'enum','name':'E','symbols':['C','B']}", "02", "B")]
    [InlineData(
        "{'type':'enum','name':'Old','symbols':['A']}",
        "{'type':'enum','name':'E','aliases':['Old'],'symbols':['C','B'],'default':'B'}",
        "00",
        "B")]
    [InlineData("'long'", "'int'", "02", null)]
    [InlineData("['null','int']", "'int'", "00", null)]
    [InlineData("{'type':'enum','name':'E','symbols':['A']}", "{'type':'enum','name':'E','symbols':['B']}", "00", null)]
    [InlineData("{'type':'record','name':'A','fields':[]}", "{'type':'record','name':'B','fields':[]}", "", null)]
    public async Task Types_are_resolved_by_the_specification(string writer, string reader, string hex, string? shown)
    {
        await RegisterAsync("s", SchemaType.Avro, RecordOf($"[{{'name':'f','type':{writer}}}]"));
        var serde = AvroSerdes.Generic(Registry, Parse($"[{{'name':'f','type':{reader}}}]"));

        Task<GenericRecord> read = ReadAsync(serde, Framed(1, Convert.FromHexString(hex)));

        if (shown is not null)
            Assert.Equal(shown, Show((await read)["f"]));
        else
            Assert.Matches(@"R\.f", (await Assert.ThrowsAsync<InvalidDataException>(() => read)).Message);
    }

    [Fact]
    public async Task Removed_fields_are_skipped_renamed_ones_found_and_new_ones_get_their_defaults()
    {
        byte[] data = await WriteAsync(AvroSerdes.Generic(Registry), Sample());
        RecordSchema reader = Parse("""
            [{'name':'label','aliases':['text'],'type':'string'},
             {'name':'none','type':['null','int'],'default':null},
             {'name':'raw','type':'bytes','default':'\u00ff'},
             {'name':'when','type':'string','default':'2020-01-02T03:04:05Z'},
             {'name':'inner','default':{'tags':{'a':[1]}},'type':{'type':'record','name':'I','fields':[
                {'name':'tags','type':{'type':'map','values':{'type':'array','items':'double'}}},
                {'name':'on','type':'boolean','default':true}]}}]
            """);

        GenericRecord record = await ReadAsync(AvroSerdes.Generic(Registry, reader), data);

        Assert.Equal(
            "[String é,null,[Byte 255],String 2020-01-02T03:04:05Z,[[a=[Double 1]],Boolean True]]", Show(record));
        var strict = AvroSerdes.Generic(Registry, Parse("[{'name':'added','type':'int'}]"));
        var error = await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync(strict, data));
        Assert.Contains("R.added", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_latest_version_and_its_references_decide_the_bytes()
    {
        await RegisterAsync("unit", SchemaType.Avro, """{"type":"enum","name":"Unit","symbols":["G","KG"]}""");
        string amount = """{"type":"record","name":"Amount","fields":[{"name":"unit","type":"Unit"}]}""";
        await RegisterAsync("amount", SchemaType.Avro, amount, new SchemaReference("Unit", "unit", 1));
        string latest = RecordOf("[{'name':'a','type':'Amount','default':{'unit':'KG'}},{'name':'n','type':'long'}]");
        await RegisterAsync("t-value", SchemaType.Avro, latest, new SchemaReference("Amount", "amount", 1));
        var serde = AvroSerdes.Generic(Registry, options: new() { Selection = SchemaSelection.Latest });
        GenericRecord record = new(Parse("[{'name':'n','type':'int'}]"));
        record.Add("n", 3);

        byte[] data = await WriteAsync(serde, record);

        Assert.Equal(Framed(3, 2, 6), data);
        Assert.Equal("[[KG],Int64 3]", Show(await ReadAsync(serde, data)));
    }

    [Fact]
    public async Task References_may_repeat_a_type()
    {
        const string Event = """
            {"type":"record","name":"d.In","fields":[{"name":"s","type":{"type":"enum","name":"S","symbols":["N"]}}]}
            """;
        await RegisterAsync("in", SchemaType.Avro, Event);
        await RegisterAsync("out", SchemaType.Avro, Event.Replace("d.In", "d.Out"));
        await RegisterAsync("t-value", SchemaType.Avro, """["d.In","d.Out"]""", new("a", "in", 1), new("b", "out", 1));

        Assert.Equal("[N]", Show(await ReadAsync(AvroSerdes.Generic(Registry), Framed(3, 2, 0))));
    }

    [Fact]
    public async Task A_generated_class_is_written_and_read_also_from_an_older_schema()
    {
        var serde = AvroSerdes.Specific<Crate>(Registry);
        Crate crate = new() { Sizes = [[CrateSize.Large, null]], Parts = { ["a"] = new() } };
        await RegisterAsync("old", SchemaType.Avro, """{"type":"record","name":"old.Crate","fields":[]}""");

        Crate read = await ReadAsync(serde, await WriteAsync(serde, crate));
        Crate old = await ReadAsync(serde, Framed(1));

        Assert.Equal(crate.Sizes, read.Sizes);
        Assert.Empty(read.Parts["a"].Sizes);
        Assert.Equal(CrateSize.Small, Assert.Single(Assert.Single(old.Sizes)));
    }

    [Theory]
    [InlineData("'string'", "8080808002")]
    [InlineData("'bytes'", "01")]
    [InlineData("{'type':'fixed','name':'F','size':2000000000}", "00")]
    [InlineData("{'type':'array','items':'null'}", "FEFFFFFFFFFFFFFF7F00")]
    [InlineData("{'type':'array','items':'int'}", "8080808002")]
    [InlineData("{'type':'map','values':'null'}", "FFFFFFFFFFFFFFFFFF0100")]
    [InlineData("'R'", "")]
    [InlineData("['null']", "01")]
    [InlineData("'int'", "0000")]
    public async Task A_few_corrupt_bytes_fail_without_much_memory(string type, string hex)
    {
        await RegisterAsync("s", SchemaType.Avro, RecordOf($"[{{'name':'f','type':{type}}}]"));
        var serde = AvroSerdes.Generic(Registry);
        byte[] data = Framed(1, Convert.FromHexString(hex));
        await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync(serde, data));

        // The schema is cached now, so this runs on the calling thread.
        long before = GC.GetAllocatedBytesForCurrentThread();
        Task again = ReadAsync(serde, data);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 8 << 20);
        Assert.True(again.IsFaulted, $"{again.Exception}");
    }

    [Fact]
    public async Task Deep_nesting_is_an_error_in_a_payload_also_where_it_is_skipped_and_in_a_schema()
    {
        await RegisterAsync("node", SchemaType.Avro, Node);
        await RegisterAsync("deep", SchemaType.Avro, new string('[', 200_000) + new string(']', 200_000));
        var skipping = (RecordSchema)Schema.Parse("""{"type":"record","name":"N","fields":[]}""");

        foreach (var serde in new[] { AvroSerdes.Generic(Registry), AvroSerdes.Generic(Registry, skipping) })
        {
            Assert.NotNull(await ReadAsync(serde, Nested(99)));
            await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync(serde, Nested(200_000)));
            var error = await Assert.ThrowsAnyAsync<Exception>(() => ReadAsync(serde, Framed(2)));
            Assert.Contains("MaxDepth", $"{error}", StringComparison.Ordinal);
        }

        static byte[] Nested(int depth) => Framed(1, [.. Enumerable.Repeat((byte)2, depth), 0]);
    }

    [Fact]
    public async Task Mutated_payloads_are_read_or_rejected_as_data_errors()
    {
        var serde = AvroSerdes.Generic(Registry);
        byte[] valid = await WriteAsync(serde, Sample());
        Random random = new(41);
        int rejected = 0;

        for (int run = 0; run < 3000; run++)
        {
            byte[] data = [.. valid];
            for (int changes = random.Next(1, 4); changes > 0; changes--)
                data[random.Next(5, data.Length)] = (byte)random.Next(256);
            Exception? error = await Record.ExceptionAsync(() => ReadAsync(serde, data));
            Assert.True(error is null or InvalidDataException or ArgumentOutOfRangeException, $"{run}: {error}");
            rejected += error is null ? 0 : 1;
        }

        Assert.InRange(rejected, 500, 2900);
    }

    private static string RecordOf(string fields) =>
        $$"""{"type":"record","name":"R","fields":{{fields.Replace('\'', '"')}}}""";

    private static RecordSchema Parse(string fields) => (RecordSchema)Schema.Parse(RecordOf(fields));

    private static GenericRecord Sample()
    {
        RecordSchema schema = Parse(Everything);
        object?[] values =
        [
            true, -5, long.MinValue, 1.5f, -2.25, "é", new byte[] { 1 },
            new GenericFixed((FixedSchema)schema["hash"].Schema, [2, 3]),
            new GenericEnum((EnumSchema)schema["color"].Schema, "BLUE"),
            new object?[] { null, 1, 2L },
            new Dictionary<string, object> { ["k"] = "v" },
            DateTime.UnixEpoch.AddDays(1),
            new AvroDecimal(12.34m),
        ];
        GenericRecord record = new(schema);
        for (int position = 0; position < values.Length; position++)
            record.Add(position, values[position]);
        return record;
    }

    private static string Show(object? value) => value switch
    {
        null => "null",
        GenericRecord record => Show(record.Schema.Fields.Select(field => record.GetValue(field.Pos))),
        GenericEnum symbol => symbol.Value,
        GenericFixed bytes => Show(bytes.Value),
        KeyValuePair<string, object> entry => $"{entry.Key}={Show(entry.Value)}",
        IEnumerable items and not string => $"[{string.Join(',', items.Cast<object>().Select(Show))}]",
        _ => $"{value.GetType().Name} {value}",
    };

    private sealed class PlainCrate : Crate;

    private sealed class ColdCrate : Crate
    {
        public int Degrees { get; set; }
    }

    /// <summary>As <c>avrogen</c> writes a class.</summary>
    private class Crate : ISpecificRecord
    {
        private static readonly Schema Definition = Schema.Parse("""
            {"type":"record","name":"Crate","namespace":"Broker.Client.SchemaRegistry.Tests","fields":[
             {"name":"sizes","default":[["Small"]],"type":{"type":"array","items":{"type":"array","items":
               [{"type":"enum","name":"CrateSize","symbols":["Small","Large"]},"null"]}}},
             {"name":"parts","default":{},"type":{"type":"map","values":"Crate"}}]}
            """);

        public IList<IList<CrateSize?>> Sizes { get; set; } = [];

        public IDictionary<string, Crate> Parts { get; set; } = new Dictionary<string, Crate>();

        public Schema Schema => Definition;

        public object Get(int fieldPos) => fieldPos == 0 ? Sizes : Parts;

        public void Put(int fieldPos, object fieldValue)
        {
            if (fieldPos == 0)
                Sizes = (IList<IList<CrateSize?>>)fieldValue;
            else
                Parts = (IDictionary<string, Crate>)fieldValue;
        }
    }
}

/// <summary>Generated enums are found by their full name.</summary>
internal enum CrateSize
{
    Small,
    Large,
}
