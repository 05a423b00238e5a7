using System.Runtime.ExceptionServices;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using static Broker.Schemas.Tests.Samples;

namespace Broker.Schemas.Tests;

/// <summary>Limits and fuzzing. The heap is limited, so one class runs these tests one at a time.</summary>
public sealed class BadInputTests
{
    private const int SmallStack = 192 << 10;
    private const string AvroList = "{'type':'record','name':'L','fields':[{'name':'n','type':['null','L']}]}";

    private static readonly Dictionary<string, (SchemaFormat Format, Func<string> Text, string Error)> Refused = new()
    {
        ["too large"] = (SchemaFormat.Json, () => Times(" ", 1 << 20) + "{}", "exceeds 1 MiB"),
        ["empty"] = (SchemaFormat.Protobuf, () => "\uFEFF \n", "is empty"),
        ["deep unions"] = (SchemaFormat.Avro, () => Times("[", 200_000), "more than 128 levels"),
        ["deep not"] = (SchemaFormat.Json, () => Times("{'not':", 100_000), "more than 128 levels"),
        ["deep messages"] = (SchemaFormat.Protobuf, () => Times("message M {", 50_000), "more than 32 deep"),
        ["deep groups"] = (
            SchemaFormat.Protobuf, () => "message M {" + Times("optional group G = 1 {", 40_000), "more than 32 deep"),
        ["deep option"] = (SchemaFormat.Protobuf, () => "option (a) = " + Times("{", 500_000), "expected '}'"),
        ["deep descriptor"] = (SchemaFormat.Protobuf, () => NestedDescriptor(150), "nested too deeply"),
        ["wide descriptor"] = (SchemaFormat.Protobuf, () => Times("IgAiACIA", 100_000), "too much work"),
        ["many subschemas"] = (SchemaFormat.Json, () => $"{{'anyOf':[{Each(60_000, _ => "{}")}]}}", "more than 50,000"),
        ["self reference"] = (SchemaFormat.Json, () => "{'allOf':[{'$ref':'#'}]}", "refers to itself"),
        ["long chain"] = (SchemaFormat.Json, () => Chain(10_000, "{'$ref':'@'}"), "chained more than 32"),
        ["exponential allOf"] = (
            SchemaFormat.Json, () => Chain(12, "{'allOf':[" + Each(9, _ => "{'$ref':'@'}") + "]}"), "1,000,000"),
        ["empty repetitions"] = (SchemaFormat.Json, () => "{'pattern':'((a?){9000}){9000}'}", "10,000 repetitions"),
        ["many patterns"] = (
            SchemaFormat.Json, () => $"{{'anyOf':[{Each(1_001, i => $"{{'pattern':'{i}'}}")}]}}", "1,000 patterns"),
        ["endless default"] = (
            SchemaFormat.Avro,
            () => "{'type':'record','name':'R','fields':[{'name':'r','type':'R','default':{}}]}",
            "nested too deeply"),
        ["repeated optional field"] = (
            SchemaFormat.Protobuf,
            () => $"syntax = 'proto3'; message M {{ {Times("optional bool a=1;", 45_000)} }}",
            "already defined"),
        ["nested constants"] = (
            SchemaFormat.Json,
            () => $"{{'allOf':[{Each(100, i => $"{{'$ref':'#/x{Times("/const", i)}'}}")}],'x':" +
                Times("{'const':", 100) + $"[{Times("0,", 100_000)}0]" + Times("}", 101),
            "64 MiB of memory"),
        ["wide classes"] = (
            SchemaFormat.Json, () => $"{{'pattern':'(?i){Times("[ -\uFFFD]", 800)}'}}", "classes that ignore case"),
        ["many quantifiers"] = (
            SchemaFormat.Json,
            () => $"{{'pattern':'{Each(2_000, i => $"{(char)(0x100 + i)}?", "")}'}}",
            "too many quantifiers"),
        ["many complex patterns"] = (
            SchemaFormat.Json,
            () => $"{{'anyOf':[{Each(100, i => $"{{'pattern':'{Times("a?bab", 250)}{i}'}}")}]}}",
            "too complex together"),
        ["long namespace"] = (
            SchemaFormat.Avro, () => $"{{'type':'fixed','size':1,'name':'{Times("a.", 300)}F'}}", "at most 512"),
    };

    public static TheoryData<string> RefusedNames => [.. Refused.Keys];

    [Theory]
    [MemberData(nameof(RefusedNames))]
    public void A_schema_beyond_a_limit_is_refused(string name)
    {
        var (format, text, error) = Refused[name];
        AssertRefused(() => Parse(format, text()), error);
        OnSmallStack(() => Assert.Throws<SchemaException>(() => Parse(format, text())));
    }

    [Fact]
    public void References_are_limited_in_number_and_size()
    {
        (string, string)[] References(int count, string text) =>
            [.. Enumerable.Range(0, count).Select(i => ($"{i}", text))];
        Assert.NotNull(Parse(SchemaFormat.Json, "{}", References(2_000, "{}")));
        AssertRefused(() => Parse(SchemaFormat.Json, "{}", References(2_001, "{}")), "2,000 direct and indirect");
        AssertRefused(() => Parse(SchemaFormat.Json, "{}", References(5, Times(" ", 900_000) + "{}")), "4 MiB");
    }

    [Theory]
    [MemberData(nameof(Formats), MemberType = typeof(Samples))]
    internal void A_payload_may_be_nested_100_deep(SchemaFormat format)
    {
        var schema = Parse(format, format switch
        {
            SchemaFormat.Avro => AvroList,
            SchemaFormat.Protobuf => "syntax = 'proto3'; message L { L n = 1; }",
            _ => "{'type':'object','properties':{'n':{'oneOf':[{'type':'null'},{'$ref':'#'}]}}}",
        });
        string Nested(int depth) => Times("{'n':", depth) + "null" + Times("}", depth);
        byte[] deepest = schema.Encode(Nested(100));
        Assert.Equal(deepest, schema.FromJson(schema.ToJson(deepest)));
        Assert.Throws<PayloadException>(() => schema.Encode(Nested(101)));

        byte[] endless = format switch
        {
            SchemaFormat.Avro => Utf8(Times("\u0002", 200_000)),
            SchemaFormat.Protobuf => Utf8("\0" + Times("\u0013", 200_000)),
            _ => Utf8(Nested(50_000)),
        };
        Assert.Matches("too deeply|depth of 100", schema.Validate(endless)?.Reason);
        OnSmallStack(() =>
        {
            Assert.NotNull(schema.Validate(endless));
            Exercise(schema, deepest);
        });
    }

    [Fact]
    public void The_deepest_schemas_parse_or_fail_cleanly_on_a_small_stack()
    {
        (SchemaFormat Format, string Text)[] deepest =
        [
            (SchemaFormat.Avro, Times("{'type':'array','items':", 128) + "'int'" + Times("}", 128)),
            (SchemaFormat.Json, Times("{'items':", 128) + "true" + Times("}", 128)),
            (SchemaFormat.Protobuf, Times("message M {", 32) + "map<bool, M> m = 1;" + Times("}", 32)),
        ];
        foreach (var (format, text) in deepest)
        {
            var schema = Parse(format, text);
            OnSmallStack(() =>
            {
                Assert.True(Record.Exception(() => Parse(format, text).Normalized) is null or SchemaException);
                Assert.True(Record.Exception(() => schema.Normalized) is null or SchemaException);
                Assert.True(Record.Exception(() => schema.IdentityOf(SchemaMatch.None)) is null or SchemaException);
                Assert.True(Record.Exception(() => schema.Resolve()) is null or SchemaException);
                Assert.Empty(schema.CheckCanRead(schema));
            });
        }
    }

    [Fact]
    public void Nested_resources_share_the_index_of_their_document()
    {
        string resources =
            Each(100, i => $"{{'$id':'{i}','not':{{'$ref':'#{Times("/items", 100 - i)}/x/99'}},'items':", "");
        string text = resources + $"{{'x':[{Times("{},", 100_000)}{{}}]}}" + Times("}", 100);
        AssertAllocatesLittle(() => Parse(SchemaFormat.Json, text));
    }

    [Fact]
    public void Unknown_features_are_not_copied_for_each_field()
    {
        byte[] unknown = Convert.FromHexString(Times("F80700", 50_000));
        var message = new DescriptorProto { Name = "M" };
        message.Field.AddRange(Enumerable.Range(1, 2_000).Select(number => new FieldDescriptorProto
        {
            Name = $"f{number}",
            Number = number,
            Type = FieldDescriptorProto.Types.Type.Bool,
        }));
        var file = new FileDescriptorProto
        {
            Syntax = "editions",
            Edition = Edition._2023,
            Options = new() { Features = FeatureSet.Parser.ParseFrom(unknown) },
            MessageType = { message },
        };
        AssertAllocatesLittle(() => Parse(SchemaFormat.Protobuf, file.ToByteString().ToBase64()));
    }

    [Fact]
    public void Padding_earns_Avro_defaults_no_more_work()
    {
        string doubling = Each(20, i =>
            $"{{'type':'record','name':'R{i + 1}','fields':" +
            $"[{{'name':'a','type':'R{i}','default':{{}}}},{{'name':'b','type':'R{i}','default':{{}}}}]}}");
        string text = $"[{{'type':'record','name':'R0','fields':[]}},{doubling}]" + Times(" ", 900_000);
        AssertRefused(() => Parse(SchemaFormat.Avro, text), "too much work");
    }

    [Theory]
    [InlineData("$?(?:$+|b*)+?c", "aab", false)]
    [InlineData("^(ab)+?c(d)??$", "ababcd", true)]
    [InlineData("^(ab)+?c(d)??$", "c", false)]
    public void A_lazy_group_that_can_match_nothing_ends(string pattern, string text, bool matches) => Assert.Equal(
        matches ? null : "expected a string",
        Parse(SchemaFormat.Json, $"{{'pattern':'{pattern}'}}").Validate(Utf8($"'{text}'"))?.Reason[..17]);

    [Fact]
    public void A_defect_of_the_pattern_engine_makes_the_payload_invalid()
    {
        const string Pattern = @"(?:(?:.{2,}?)$?|\\b*?(?!.|(?=){1,})?){1,}" +
            "(?!(){0,3}?((.){0,2000000000})??|(?=(?:){0,3}?|){2,}?(?:)*?)+?c";
        Assert.NotNull(Parse(SchemaFormat.Json, $"{{'pattern':'{Pattern}'}}").Validate(Utf8("'a'")));
    }

    [Fact]
    public void Empty_Avro_values_are_counted()
    {
        var nulls = Parse(SchemaFormat.Avro, "{'type':'array','items':'null'}");
        Assert.Contains("too much work", nulls.Validate(Convert.FromHexString("FEFFFFFFFFFFFFFF7F00"))?.Reason);

        string doubling = Each(40, i =>
            $"{{'name':'f{i}','type':{{'type':'record','name':'R{i + 1}','fields':" +
            $"[{{'name':'a','type':'R{i}'}},{{'name':'b','type':'R{i}'}}]}}}}");
        var exponential = Parse(
            SchemaFormat.Avro,
            $"{{'type':'record','name':'T','fields':[{doubling}]}}",
            ("R0", "{'type':'record','name':'R0','fields':[]}"));
        Assert.Contains("too much work", exponential.Validate([])?.Reason);
    }

    [Fact]
    public void The_records_of_a_batch_share_their_budget()
    {
        var nulls = Parse(SchemaFormat.Avro, "{'type':'array','items':'null'}");
        byte[] payload = nulls.Encode($"[{Each(30_000, _ => "null")}]");
        var budget = new WorkBudget(2 * payload.Length);
        Assert.Null(nulls.Validate(payload, ref budget));
        Assert.Contains("too much work", nulls.Validate(payload, ref budget)?.Reason);
    }

    [Theory]
    [InlineData("{'pattern':'^(a+)+$'}", 60, "takes too much time or memory")]
    [InlineData("{'not':{'pattern':'^(a+)+$'}}", 60, "takes too much time or memory")]
    [InlineData("{'pattern':'^((|b)(|c)(|d)a)*!'}", 900_000, "takes too much time or memory")]
    public void A_pattern_cannot_run_or_grow_without_bound(string schema, int length, string expected) =>
        Assert.Contains(expected, Parse(SchemaFormat.Json, schema).Validate(Utf8($"'{Times("a", length)}!'"))?.Reason);

    [Fact]
    public void Work_that_doubles_with_each_level_of_a_payload_is_stopped()
    {
        var schema = Parse(SchemaFormat.Json, "{'allOf':[{'items':{'$ref':'#'}},{'items':{'$ref':'#'}}]}");
        AssertFault(schema.Validate(Utf8(Times("[", 60) + Times("]", 60))), "$: the payload takes too much work");
    }

    [Fact]
    public void A_JSON_payload_has_a_limited_number_of_values() => AssertFault(
        Parse(SchemaFormat.Json, "{}").Validate(Utf8($"[{Times("0,", 1_000_000)}0]")), "$: the record has more than");

    [Fact]
    public void Long_names_cannot_inflate_JSON_without_bound()
    {
        var schema = Parse(
            SchemaFormat.Protobuf,
            $"syntax = 'proto3'; message M {{ repeated M m = 1; bool {Times("a", 500)} = 2; }}");
        var error = Assert.Throws<PayloadException>(() => schema.ToJson(Utf8("\0" + Times("\n\0", 100_000)))).Error;
        AssertFault(error, "$: the converted record exceeds");
    }

    [Fact]
    public void Default_values_count_toward_the_values_of_a_conversion()
    {
        string fields = Each(15_000, i => $"bool f{i} = {i + 2};", "");
        var schema = Parse(SchemaFormat.Protobuf, $"syntax = 'proto3'; message M {{ M m = 1; {fields} }}");
        byte[] payload = schema.Encode(Times("{'m':", 90) + "{}" + Times("}", 90));
        AssertFault(Assert.Throws<PayloadException>(() => schema.ToJson(payload)).Error, "$: the record has more");
    }

    [Fact]
    public void A_comparison_that_explodes_is_reported_as_too_complex()
    {
        string choices = Each(24, i => $"{{'anyOf':[{{'required':['a{i}']}},{{'required':['b{i}']}}]}}");
        var writer = Parse(SchemaFormat.Json, $"{{'allOf':[{choices}]}}");
        var reader = Parse(SchemaFormat.Json, "{'anyOf':[{'required':['b0']},{'required':['a0']}]}");
        AssertVerdict(reader, writer, "$: the schemas are too complex");

        var (deep, other) = (Chain(2_000, "{'items':{'$ref':'@'}}"), Chain(2_001, "{'items':{'$ref':'@'}}"));
        OnSmallStack(() => AssertVerdict(
            Parse(SchemaFormat.Json, deep), Parse(SchemaFormat.Json, other), "$: the schemas are too complex"));
    }

    [Theory]
    [MemberData(nameof(Formats), MemberType = typeof(Samples))]
    internal void Mutated_payloads_are_refused_or_convert(SchemaFormat format)
    {
        var schema = ParsedSchema.Parse(format, Of(format).Schema);
        byte[] json = Utf8(Of(format).Record), payload = schema.FromJson(json);
        int valid = 0;
        Fuzz(40_000, random =>
        {
            byte[] mutated = Mutate(random, payload);
            if (schema.Validate(mutated) is null)
            {
                valid++;
                Assert.NotEmpty(schema.ToJson(mutated));
            }

            Exercise(schema, mutated);
            Assert.True(Record.Exception(() => schema.FromJson(Mutate(random, json))) is null or PayloadException);
        });
        Assert.InRange(valid, 10, int.MaxValue);
    }

    [Theory]
    [InlineData(SchemaFormat.Avro, false)]
    [InlineData(SchemaFormat.Json, false)]
    [InlineData(SchemaFormat.Protobuf, false)]
    [InlineData(SchemaFormat.Protobuf, true)]
    internal void Mutated_schemas_are_refused_or_work(SchemaFormat format, bool binary)
    {
        var original = ParsedSchema.Parse(format, Of(format).Schema);
        byte[] payload = original.Encode(Of(format).Record);
        byte[] source = binary
            ? Convert.FromBase64String(((ProtobufSchema)original).ToBase64Descriptor())
            : Utf8(Of(format).Schema);
        int accepted = 0;
        Fuzz(14_000, random =>
        {
            byte[] mutated = binary || random.Next(2) == 0 ? Mutate(random, source) : SwapWords(random, source);
            ParsedSchema schema;
            try
            {
                schema = ParsedSchema.Parse(
                    format, binary ? Convert.ToBase64String(mutated) : Encoding.UTF8.GetString(mutated));
            }
            catch (SchemaException)
            {
                return;
            }

            accepted++;
            var normalized = ParsedSchema.Parse(format, schema.Normalized);
            Assert.Equal(schema.Canonical, ParsedSchema.Parse(format, schema.Canonical).Canonical);
            Assert.Equal(schema.Normalized, normalized.Canonical);
            Assert.Equal(schema.IdentityOf(SchemaMatch.Normalized), normalized.IdentityOf(SchemaMatch.Normalized));
            Assert.Empty(normalized.CheckCanRead(schema));
            Assert.InRange(schema.CheckCanRead(original).Count + original.CheckCanRead(schema).Count, 0, 200);
            Exercise(schema, payload);
        });
        Assert.InRange(accepted, 10, int.MaxValue);
    }

    /// <summary>Any exception but a PayloadException fails the test.</summary>
    private static void Exercise(ParsedSchema schema, byte[] payload)
    {
        try
        {
            schema.FromJson(schema.ToJson(payload));
        }
        catch (PayloadException exception)
        {
            Assert.StartsWith("$", exception.Error.Path, StringComparison.Ordinal);
        }
    }

    private static void AssertAllocatesLittle(Action action)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        action();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 128 << 20);
    }

    private static void Fuzz(int fullSeeds, Action<Random> run)
    {
        foreach (int seed in Search.Seeds(Tier.FixedSeeds(fullSeeds), first: 0))
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            var failure = Record.Exception(() => run(new Random(seed)));
            long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.True(failure is null && allocated < 16 << 20, $"seed {seed}: {allocated} bytes, {failure}");
        }
    }

    internal static byte[] Mutate(Random random, byte[] input)
    {
        List<byte> bytes = [.. input];
        for (int edits = random.Next(1, 4); edits > 0 && bytes.Count > 0; edits--)
        {
            int at = random.Next(bytes.Count), length = random.Next(1, Math.Min(12, bytes.Count - at) + 1);
            switch (random.Next(6))
            {
                case 0:
                    bytes.RemoveRange(at, length);
                    break;
                case 1:
                    bytes.InsertRange(random.Next(bytes.Count), bytes.GetRange(at, length));
                    break;
                case 2:
                    bytes.InsertRange(at, Enumerable.Repeat((byte)0xFF, length));
                    break;
                case 3:
                    bytes[at] = random.Pick(input);
                    break;
                default:
                    bytes[at] ^= (byte)(1 << random.Next(8));
                    break;
            }
        }

        return [.. bytes];
    }

    /// <summary>Keeps the syntax intact, so that the mutation reaches the checks after it.</summary>
    private static byte[] SwapWords(Random random, byte[] input)
    {
        string text = Encoding.UTF8.GetString(input);
        var words = System.Text.RegularExpressions.Regex.Matches(text, "\"[^\"]*\"|\\w+").ToArray();
        var word = random.Pick(words);
        string other = random.Next(4) > 0 ? random.Pick(words).Value : random.Pick("[]", "{}", "null", "-1", "1e999");
        return Encoding.UTF8.GetBytes(text.Remove(word.Index, word.Length).Insert(word.Index, other));
    }

    private static string Chain(int length, string link) =>
        $"{{'$ref':'#/$defs/0','$defs':{{{Each(length, i => $"'{i}':{link.Replace("@", $"#/$defs/{i + 1}")}")}," +
        $"'{length}':{{'type':'null'}}}}}}";

    private static string NestedDescriptor(int depth)
    {
        var message = new DescriptorProto { Name = "M" };
        for (int i = 0; i < depth; i++)
        {
            message = new DescriptorProto { Name = "M", NestedType = { message } };
        }

        return new FileDescriptorProto { MessageType = { message } }.ToByteString().ToBase64();
    }

    private static void OnSmallStack(Action action)
    {
        Exception? failure = null;
        var thread = new Thread(() => failure = Record.Exception(action), SmallStack);
        thread.Start();
        thread.Join();
        if (failure is not null)
        {
            ExceptionDispatchInfo.Throw(failure);
        }
    }
}
