using Google.Protobuf;
using Google.Protobuf.Reflection;
using static Broker.Schemas.Tests.Samples;
using Wire = Google.Protobuf.WireFormat;

namespace Broker.Schemas.Tests;

/// <summary>
/// Random versions of random schemas. Google.Protobuf has no dynamic messages, so the writer and the reader here use
/// its coded streams with descriptors that protobuf-net parsed. The reader fails on an error or lost data.
/// </summary>
public sealed class ProtobufEvolutionTests
{
    [Fact]
    public void Data_of_one_schema_can_be_read_with_every_compatible_one()
    {
        int compatible = 0, incompatible = 0;
        foreach (int seed in Search.Seeds(Tier.FixedSeeds(3_500), first: 0))
        {
            var (writerText, readerText) = (Schema(new Choices(seed, 0, 5)), Schema(new Choices(seed, 1, 5)));
            var writer = Parse(SchemaFormat.Protobuf, writerText);
            bool canRead = Parse(SchemaFormat.Protobuf, readerText).CheckCanRead(writer).Count == 0;
            compatible += canRead && readerText != writerText ? 1 : 0;
            incompatible += canRead ? 0 : 1;
            var failure = Record.Exception(() => Exchange(writer, canRead ? readerText : writerText, new Random(seed)));
            Assert.True(failure is null, $"seed {seed}\nwriter {writerText}\nreader {readerText}\n{failure}");
        }

        Assert.InRange(Math.Min(compatible, incompatible), Tier.FixedSeeds(350), int.MaxValue);
    }

    private static void Exchange(ParsedSchema ours, string readerText, Random random)
    {
        var (writer, reader) = (FirstMessage(ours.Canonical), FirstMessage(readerText));
        for (int i = 0; i < 8; i++)
        {
            byte[] payload = [0, .. Write(writer, random)];
            Assert.Equal(payload, ours.FromJson(ours.ToJson(payload)));
            Read(reader, payload[1..]);
        }
    }

    private static MessageDescriptor FirstMessage(string text) =>
        FileDescriptor.BuildFromByteStrings([ProtobufNetParser.Parse(text).ToByteString()])[0].MessageTypes[0];

    private static string Schema(Choices choose) =>
        $"syntax = \"proto2\"; {Message(choose, "M", "N")} {Message(choose, "N", "bytes")} " +
        $"enum E {{ A = 0; {choose.Pick("E", "", "B = 1;")} }}";

    private static string Message(Choices choose, string name, string inner)
    {
        var fields = Enumerable.Range(1, 4).Where(i => choose.Next($"{name}{i}?", 4) > 0).Select(i => (
            Label: choose.Pick($"{name}{i}l", "optional", "optional", "required", "repeated", "", ""),
            Type: choose.Pick($"{name}{i}", inner, "E", "int32", "sint64", "bool", "string", "fixed32", "double"),
            Name: $"f{i} = {i}")).ToList();
        string oneof = string.Concat(
            fields.Where(each => each.Label == "").Select(each => $"{each.Type} {each.Name};"));
        var others = fields.Where(each => each.Label != "").Select(each => $"{each.Label} {each.Type} {each.Name}" +
            (each is ("repeated", "int32" or "fixed32", _) ? " [packed = true];" : ";"));
        return $"message {name} {{ {string.Concat(others)} {(oneof == "" ? "" : $"oneof o {{ {oneof} }}")} }}";
    }

    private static Wire.WireType WireOf(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Message or FieldType.String or FieldType.Bytes => Wire.WireType.LengthDelimited,
        FieldType.Fixed32 => Wire.WireType.Fixed32,
        FieldType.Double => Wire.WireType.Fixed64,
        _ => Wire.WireType.Varint,
    };

    private static byte[] Written(Action<CodedOutputStream> write)
    {
        using var stream = new MemoryStream();
        using (var output = new CodedOutputStream(stream, leaveOpen: true))
        {
            write(output);
        }

        return stream.ToArray();
    }

    private static byte[] Write(MessageDescriptor type, Random random) => Written(output =>
    {
        var chosen = type.Oneofs.Select(oneof => random.Pick([.. oneof.Fields])).ToList();
        foreach (var field in type.Fields.InFieldNumberOrder())
        {
            int count = field.IsRequired || chosen.Contains(field) ? 1
                : field.ContainingOneof is null ? random.Next(field.IsRepeated ? 3 : 2) : 0;
            if (count > 0 && field.ToProto().Options?.Packed == true)
            {
                output.WriteTag(field.FieldNumber, Wire.WireType.LengthDelimited);
                output.WriteBytes(ByteString.CopyFrom(Written(packed => WriteValue(packed, field, random))));
                continue;
            }

            for (int i = 0; i < count; i++)
            {
                output.WriteTag(field.FieldNumber, WireOf(field));
                WriteValue(output, field, random);
            }
        }
    });

    private static void WriteValue(CodedOutputStream output, FieldDescriptor field, Random random)
    {
        int number = random.Next(int.MinValue, int.MaxValue) >> random.Next(32);
        Action write = field.FieldType switch
        {
            FieldType.Message => () => output.WriteBytes(ByteString.CopyFrom(Write(field.MessageType, random))),
            FieldType.Bytes => () => output.WriteBytes(ByteString.CopyFrom(0xFF, (byte)number)),
            FieldType.String => () => output.WriteString(random.Pick("", "é😀")),
            FieldType.Enum => () => output.WriteEnum(random.Pick([.. field.EnumType.Values]).Number),
            FieldType.Bool => () => output.WriteBool(number > 0),
            FieldType.SInt64 => () => output.WriteSInt64((long)number << 20),
            FieldType.Fixed32 => () => output.WriteFixed32((uint)number),
            FieldType.Double => () => output.WriteDouble(number / 3.0),
            _ => () => output.WriteInt32(number),
        };
        write();
    }

    private static void Read(MessageDescriptor type, byte[] bytes)
    {
        using var input = new CodedInputStream(bytes);
        HashSet<FieldDescriptor> set = [];
        for (uint tag = input.ReadTag(); tag != 0; tag = input.ReadTag())
        {
            var (field, wire) = (type.FindFieldByNumber(Wire.GetTagFieldNumber(tag)), Wire.GetTagWireType(tag));
            if (field is null || wire != WireOf(field))
            {
                Assert.True(field is null || (field.IsRepeated && wire == Wire.WireType.LengthDelimited), "wire type");
                input.SkipLastField();
                continue;
            }

            bool kept = true;
            switch (field.FieldType)
            {
                case FieldType.Message:
                    Read(field.MessageType, input.ReadBytes().ToByteArray());
                    break;
                case FieldType.String:
                    Assert.True(System.Text.Unicode.Utf8.IsValid(input.ReadBytes().Span), "UTF-8");
                    break;
                case FieldType.Enum:
                    kept = field.EnumType.FindValueByNumber(input.ReadEnum()) is not null;
                    break;
                default:
                    input.SkipLastField();
                    break;
            }

            set.UnionWith(kept ? [field] : []);
        }

        Assert.All(type.Fields.InFieldNumberOrder(), field => Assert.True(!field.IsRequired || set.Contains(field)));
        Assert.All(type.Oneofs, oneof => Assert.InRange(oneof.Fields.Count(set.Contains), 0, 1));
    }
}
