using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using static Broker.Schemas.Tests.Samples;

namespace Broker.Schemas.Tests;

public sealed class ProtobufSchemaTests
{
    private const string Proto3 = "syntax = 'proto3'; ";

    [Theory]
    [InlineData(Proto3 + "\nmessage M { int32 a = 1 }", "line 2, column 25: expected ';', but found '}'")]
    [InlineData(Proto3 + "\nmessage M { Strng a = 1; }", "line 2, column 13: unknown type 'Strng'. Define it")]
    [InlineData(Proto3 + "message M { bool a = 1; bool b = 1; }", "both have number 1")]
    [InlineData(Proto3 + "message M { bool a = 1; bool a = 2; }", "'M.a' is already defined")]
    [InlineData(Proto3 + "message M { reserved 1 to 9, 3; bool a = 5; }", "is reserved")]
    [InlineData(Proto3 + "message M { bool a = 19000; }", "except 19000 to 19999")]
    [InlineData(Proto3 + "message M { required bool a = 1; }", "proto3 has no required fields")]
    [InlineData(Proto3 + "message M { map<float, bool> a = 1; }", "Make the key an integer")]
    [InlineData(Proto3 + "enum E { A = 1; }", "needs a first value of 0")]
    [InlineData(Proto3 + "option java_pakage = 'a';", "'java_pakage' is not an option")]
    [InlineData(Proto3 + "\nimport 'a.proto';", "line 2, column 8: the import 'a.proto' is unknown. Register")]
    [InlineData("message M { bool a = 1; }", "start the file with syntax = \"proto3\"")]
    [InlineData("edition = '2023'; export message M {}", "'export' needs edition 2024")]
    [InlineData("edition = '2023'; option features = { presence: IMPLICIT };", "'features.presence' is not an option")]
    [InlineData("/* open", "the comment never ends")]
    [InlineData("AAAA", "neither .proto text nor a FileDescriptorProto")]
    public void An_invalid_schema_is_refused(string text, string expected) =>
        AssertRefused(() => Proto(text), expected);

    [Theory]
    [InlineData(ProtoOrder)]
    [InlineData("""
        syntax = "proto2";
        package a.b;
        message M {
          message First { optional M m = 1; }
          required int32 i = 1 [default = -0x10];
          optional string s = 2 [default = "a\"\n" 'b'];
          optional E e = 3 [default = Y];
          repeated fixed64 f = 4 [packed = true];
          optional group G = 5 { optional .a.b.M.First x = 1; }
          message Last { message M {} optional b.M outer = 1; optional M inner = 2; }
          extensions 100 to 199;
        }
        enum E { option allow_alias = true; X = 1; Y = -1; Z = 1; reserved 5 to 7; }
        extend M { optional bool flag = 100; }
        """)]
    public void Text_and_the_descriptor_of_an_independent_parser_are_the_same_schema(string text)
    {
        var theirs = ProtobufNetParser.Parse(text);
        var ours = Proto(text);
        Assert.Equal(ours.Canonical, Proto(theirs.ToByteString().ToBase64()).Canonical);
        Assert.Equal(ours.Canonical, Proto(ours.ToBase64Descriptor()).Canonical);

        var reprinted = ProtobufNetParser.Parse(ours.Canonical);
        Assert.Equal(
            theirs.MessageType[0].NestedType.Select(type => type.Name),
            reprinted.MessageType[0].NestedType.Select(type => type.Name));
        var built = FileDescriptor.BuildFromByteStrings(
            [TimestampReflection.Descriptor.SerializedData, ByteString.FromBase64(ours.ToBase64Descriptor())]);
        Assert.Equal(ours.Name, built[^1].MessageTypes[0].FullName);
    }

    [Fact]
    public void The_descriptors_of_protoc_survive_printing_and_parsing()
    {
        FileDescriptor[] files =
            [StructReflection.Descriptor, ApiReflection.Descriptor, DescriptorReflection.Descriptor];
        foreach (var file in files)
        {
            var schema = Proto(file.SerializedData.ToBase64());
            var copy = DescriptorOf(schema);
            Assert.Equal(file.ToProto().MessageType.SelectMany(Fields), copy.MessageType.SelectMany(Fields));
            Assert.Equal(file.ToProto().Options, copy.Options);
        }

        static IEnumerable<string> Fields(DescriptorProto message) => message.Field
            .Select(each => $"{each.Label} {each.Type} {each.TypeName} {each.Name} {each.Number} {each.DefaultValue}")
            .Concat(message.NestedType.SelectMany(Fields));
    }

    [Fact]
    public void Custom_options_are_kept_from_text_and_from_descriptors()
    {
        const string Option = "[(confluent.field_meta) = { doc: \"a\" tags: \"PII\" }]";
        const string Start = Proto3 + "import 'confluent/meta.proto'; message M { string a = 1";
        Assert.Contains(Option, Proto(Start + "[(confluent.field_meta)={doc:'a'\ntags:'PII'}]; }").Canonical);

        var file = DescriptorOf(Proto(Start + ";}"));
        file.MessageType[0].Field[0].Options =
            FieldOptions.Parser.ParseFrom(Convert.FromHexString("8244080A01611A03504949"));
        Assert.Contains(Option, Proto(file.ToByteString().ToBase64()).Canonical);
    }

    [Fact]
    public void Every_built_in_import_loads() => Assert.Equal(
        "M",
        Proto(Proto3 + string.Concat(ProtoBuiltIns.Paths.Select(path => $"import '{path}';")) +
            "message M { google.type.Money m = 1; confluent.type.Decimal d = 2; }").Name);

    [Fact]
    public void Only_direct_and_public_imports_are_visible()
    {
        const string Main = Proto3 + "import 'b'; message M { p.C c = 1; }";
        var c = ("c", Proto(Proto3 + "package p; message C { bool x = 1; }").ToBase64Descriptor());
        Assert.Equal([0, 10, 2, 8, 1], Proto(Main, ("b", "import public 'c';"), c).Encode("{'c':{'x':true}}"));
        AssertRefused(() => Proto(Main, ("b", "import 'c';"), c), "unknown type 'p.C'");
        AssertRefused(() => Proto(Main, ("b", "import 'c';"), ("c", "import 'b';")), "forms a cycle");
    }

    [Fact]
    public void Editions_take_presence_and_encoding_from_features()
    {
        var schema = Proto(
            "edition = '2023'; option features.field_presence = IMPLICIT; message M { int32 a = 1;" +
            "int32 b = 2 [features.field_presence = LEGACY_REQUIRED];" +
            "N n = 3 [features.message_encoding = DELIMITED]; } message N {}");
        var copy = Proto(schema.ToBase64Descriptor());
        Assert.Equal([0, 16, 0, 27, 28], copy.Encode("{'a':0,'b':0,'n':{}}"));
        AssertFault(copy.Validate([0]), "$.b: the required field is missing");
    }

    [Theory]
    [InlineData("option features = { enum_type: CLOSED, [pb.go] {} };", "features.enum_type = CLOSED;")]
    [InlineData("import 'google/protobuf/go_features.proto';", "go_features")]
    [InlineData("import option 'absent.proto';", "import option \"absent.proto\";")]
    [InlineData("local message M { export enum E { A = 0; } }", "local message M {\n  export enum E")]
    [InlineData("message local { local message = 1; }", "local message = 1;")]
    public void The_forms_of_editions_are_kept(string text, string expected) =>
        Assert.Contains(expected, Proto(Proto("edition = '2024'; " + text).ToBase64Descriptor()).Canonical);

    [Fact]
    public void An_enum_that_Confluent_has_sorted_is_only_a_warning() =>
        Assert.Contains("first value of 0", Proto(Proto3 + "enum E { LOST = -1; NEW = 0; }").Warning);

    [Fact]
    public void Indexes_select_a_message_whether_or_not_they_count_map_entries()
    {
        var schema = Proto(
            Proto3 + "message A {} message B { map<bool, bool> m = 1; message C { bool c = 1; } " +
            "message D { string d = 1; } }");
        Assert.Equal(["A", "B", "B.C", "B.D"], schema.MessageNames);
        Assert.Equal([0], schema.Encode("{}"));
        Assert.Equal([4, 2, 2], schema.Encode("{}", "D"));
        Assert.Equal("A", schema.MessageNameOf([2, 0]));
        Assert.Equal("B.D", schema.MessageNameOf([4, 2, 2, 10, 0]));
        Assert.Equal("B.D", schema.MessageNameOf([4, 2, 4]));
        Assert.Equal("B.C", schema.MessageNameOf([4, 2, 2, 8, 1]));
        Assert.Equal("{\"c\":true}", schema.Decode([4, 2, 2, 8, 1]));
        AssertFault(schema.Validate([2, 4]), "$: the message indexes");
        AssertFault(Assert.Throws<PayloadException>(() => schema.Encode("{}", "X")).Error, "$: 'X' does not name");
    }

    [Theory]
    [InlineData("optional int64 a = 1;", "optional bool b = 1;", null)]
    [InlineData("optional bytes a = 1;", "optional string a = 1;", null)]
    [InlineData("optional bool b = 2;", "required bool a = 1;", "M.a: the reader lacks this required field")]
    [InlineData("repeated int32 a = 1;", "optional int32 a = 1;", "M.a: the reader's number has another label")]
    [InlineData("optional int32 a = 1;", "required int32 a = 1;", "M.a: the reader's number has another label")]
    [InlineData("repeated string a = 1;", "required string a = 1;", null)]
    [InlineData("", "oneof o { bool a = 1; bool b = 2; }", null)]
    [InlineData("optional bool a = 1;", "oneof o { bool a = 1; bool b = 2; }", "M.b: the reader has only part")]
    [InlineData("oneof p { bool a = 1; }", "oneof o { bool a = 1; bool b = 2; }", "M.b: the reader has only part")]
    [InlineData("map<string, int64> b = 1;", "map<string, int32> a = 1;", null)]
    [InlineData("oneof o { bool a = 1; bool b = 2; }", "optional bool a = 1;", null)]
    [InlineData("optional string a = 1;", "optional bytes a = 1;", "M.a: the reader's string cannot read the writer's")]
    [InlineData("optional sint32 a = 1;", "optional int32 a = 1;", "M.a: the reader's sint32 cannot read")]
    [InlineData("map<string, bool> a = 1;", "map<string, M> a = 1;", "M.a.value: the reader's bool cannot read")]
    [InlineData("optional N a = 1; message N {}", "optional M a = 1;", "M.a: the reader's M.N cannot read")]
    [InlineData("optional int32 a = 1;", "repeated int32 a = 1;", "M.a: the writer's field is a repeated number")]
    [InlineData("required bool a = 1;", "optional bool a = 1;", "M.a: the reader requires this field")]
    [InlineData("", "message N {}", "M.N: the reader lacks the writer's message")]
    [InlineData("oneof o { bool a = 1; }", "oneof o { bool a = 1; bool b = 2; }", "M.b: the reader's oneof o lacks")]
    [InlineData(
        "oneof o { bool a = 1; bool b = 2; }", "optional bool a = 1; optional bool b = 2;",
        "M.o: the writer can set a, b")]
    [InlineData(
        "required E a = 1; enum E { A = 1; }", "required E a = 1; enum E { A = 1; B = 2; }",
        "M.a: the enum of the reader")]
    public void Compatibility_follows_field_numbers(string reader, string writer, string? expected) =>
        AssertVerdict(Proto($"message M {{ {reader} }}"), Proto($"message M {{ {writer} }}"), expected);

    [Fact]
    public void A_change_in_an_imported_message_is_found()
    {
        static ProtobufSchema Version(string type) =>
            Proto(Proto3 + "import 'n'; message M { N n = 1; }", ("n", Proto3 + $"message N {{ {type} v = 1; }}"));
        AssertVerdict(Version("string"), Version("int32"), "M.n.v: the reader's string");
    }

    [Theory]
    [InlineData("00 2200 2203 0A01FF", "$.lines[1].sku: the string is not valid UTF-8")]
    [InlineData("00 0A00", "$.order_id: the wire type 2 does not fit int64")]
    [InlineData("00 2A02 0180", "$.deltas[1]: the payload ends")]
    [InlineData("00 12FFFFFFFF07", "$.note: the payload ends")]
    [InlineData("00 0000", "$: the bytes are not a Protobuf field")]
    [InlineData("00 7B 0801 7C 7001 4063 2801", null)]
    [InlineData("00 7B 74", "$.#15: a group ends that did not start")]
    [InlineData("", "$: the message indexes")]
    public void Validation_names_the_field(string hex, string? expected) =>
        AssertFault(Proto(ProtoOrder).Validate(Convert.FromHexString(hex.Replace(" ", ""))), expected);

    [Fact]
    public void More_than_64_required_fields_are_tracked()
    {
        var schema = Proto($"message M {{ {Each(70, i => $"required bool f{i} = {i + 1};", "")} }}");
        byte[] payload = schema.Encode($"{{{Each(70, i => $"'f{i}':true")}}}");
        AssertFault(schema.Validate(payload.AsSpan(..^3)), "$.f69: the required field is missing");
    }

    [Theory]
    [InlineData("{'nope':1}", "$.nope: shop.Order has no such field. It has orderId, remark")]
    [InlineData("{'order_id':1,'orderId':2}", "$.orderId: this field, or another of its oneof, is already set")]
    [InlineData("{'card':'a','token':''}", "$.token: this field, or another")]
    [InlineData("{'deltas':[1,2147483648]}", "$.deltas[1]: expected sint32")]
    [InlineData("{'state':'LOST'}", "$.state: expected one of NEW, PAID")]
    [InlineData("{'placed':'2030-02-30T00:00:00Z'}", "$.placed: expected a time such as")]
    public void JSON_that_does_not_fit_is_refused(string json, string expected) =>
        AssertFault(Assert.Throws<PayloadException>(() => Proto(ProtoOrder).Encode(json)).Error, expected);

    [Fact]
    public void Well_known_types_convert_as_in_Googles_library()
    {
        IMessage[] values =
        [
            new Timestamp { Seconds = -1, Nanos = 1_000 }, new Duration { Nanos = -500_000_000 }, new Empty(),
            new FieldMask { Paths = { "a.b_c", "d" } }, new UInt64Value { Value = ulong.MaxValue }, new BoolValue(),
            new Int32Value { Value = -1 }, new FloatValue { Value = 0.1f }, Value.ForNull(),
            new BytesValue { Value = ByteString.CopyFrom(1, 2) },
            Struct.Parser.ParseJson("""{"a":[1.5,null,true,"",{}],"b":{"c":0}}"""),
        ];
        foreach (var value in values)
        {
            var schema = Proto(
                $"{Proto3}import '{value.Descriptor.File.Name}'; message M {{ {value.Descriptor.FullName} v = 1; }}");
            byte[] payload = [0, 10, (byte)value.CalculateSize(), .. value.ToByteArray()];
            string json = $"{{\"v\":{JsonFormatter.Default.Format(value).Replace(" ", "")}}}";
            Assert.Equal(json, schema.Decode(payload));
            Assert.Equal(payload, schema.Encode(json));
        }
    }

    [Fact]
    public void A_mutated_payload_that_passes_means_the_same_to_Googles_library()
    {
        var schema = Proto(DescriptorReflection.Descriptor.SerializedData.ToBase64());
        byte[] original = new FileDescriptorSet { File = { StructReflection.Descriptor.ToProto() } }.ToByteArray();
        var parser = FileDescriptorSet.Parser.WithDiscardUnknownFields(true);
        int valid = 0;
        foreach (int seed in Search.Seeds(Tier.FixedSeeds(14_000), first: 0))
        {
            byte[] payload = [0, .. BadInputTests.Mutate(new Random(seed), original)];
            if (schema.Validate(payload) is null)
            {
                valid++;
                var expected = parser.ParseFrom(payload.AsSpan(1));
                Assert.Equal(expected, parser.ParseJson(schema.Decode(payload)));
                Assert.Equal([0, .. expected.ToByteArray()], schema.FromJson(schema.ToJson(payload)));
            }
        }

        Assert.InRange(valid, 10, int.MaxValue);
    }

    private static FileDescriptorProto DescriptorOf(ProtobufSchema schema) =>
        FileDescriptorProto.Parser.ParseFrom(ByteString.FromBase64(schema.ToBase64Descriptor()));

    private static ProtobufSchema Proto(string text, params (string Name, string Text)[] references) =>
        (ProtobufSchema)Parse(SchemaFormat.Protobuf, text, references);
}
