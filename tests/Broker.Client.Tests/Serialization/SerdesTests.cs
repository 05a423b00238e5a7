using System.Buffers;
using MessagePack;
using Xunit;

namespace Broker.Client.Tests.Serialization;

public sealed class SerdesTests
{
    [Fact]
    public void Values_have_their_standard_encodings()
    {
        Check(Serdes.For<string>(), "é", [0xC3, 0xA9]);
        Check(Serdes.For<string>(), "", []);
        Check(Serdes.For<short>(), (short)-2, [0xFF, 0xFE]);
        Check(Serdes.For<int?>(), 258, [0, 0, 1, 2]);
        Check(Serdes.For<long>(), 1, [0, 0, 0, 0, 0, 0, 0, 1]);
        Check(Serdes.For<float>(), 1, [0x3F, 0x80, 0, 0]);
        Check(Serdes.For<double>(), -2, [0xC0, 0, 0, 0, 0, 0, 0, 0]);
        Check(Serdes.For<Guid>(), Guid.AllBitsSet, [.. "ffffffff-ffff-ffff-ffff-ffffffffffff"u8]);
        Check(Serdes.Json<Item>(), new Item(3), [.. """{"count":3}"""u8]);
        Check(Serdes.MessagePack<int[]>(MessagePackSerializerOptions.Standard), [1, 2], [0x92, 1, 2]);
    }

    [Fact]
    public void Malformed_input_is_rejected_instead_of_altered()
    {
        Assert.ThrowsAny<ArgumentException>(() => Serdes.String.Deserialize([0xE9]));
        Assert.ThrowsAny<ArgumentException>(() => Serdes.String.Serialize("\ud800", new ArrayBufferWriter<byte>()));
        Assert.Throws<FormatException>(() => Serdes.Int32.Deserialize(new byte[8]));
        Assert.Throws<ArgumentException>(Serdes.For<Item>);
    }

    private static void Check<T>(ISerde<T> serde, T value, byte[] bytes)
    {
        ArrayBufferWriter<byte> output = new();
        serde.Serialize(value, output);
        Assert.Equal(bytes, output.WrittenSpan.ToArray());
        Assert.Equal(value, serde.Deserialize(bytes));
    }

    private sealed record Item(int Count);
}
