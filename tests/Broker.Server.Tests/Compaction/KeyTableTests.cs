using Broker.Model;
using Broker.Server.Compaction;
using Broker.Storage;
using FsCheck.Xunit;
using Xunit;

namespace Broker.Server.Tests.Compaction;

public sealed class KeyTableTests
{
    [Property]
    public void It_knows_the_last_offset_of_every_key_that_was_put((byte Key, uint Offset)[] puts)
    {
        var table = new KeyTable(8 << 10);
        Dictionary<byte, long> expected = [];
        foreach ((byte key, uint offset) in puts)
        {
            table.Put([key], new Offset(offset));
            expected[key] = Math.Max(expected.GetValueOrDefault(key), offset);
        }

        for (int key = 0; key < 256; key++)
        {
            Offset? last = table.LastOf([(byte)key]);
            Assert.Equal(expected.TryGetValue((byte)key, out long offset) ? offset : null, last?.Value);
        }
    }

    [Fact]
    public void Memory_pressure_reduces_a_table_but_its_first_batch_still_fits()
    {
        var pressure = new HeapPressure();
        Assert.Equal(7200, NewTable().Room);
        pressure.Sample(1 << 30, 1 << 30, 1 << 30, TimeSpan.Zero);
        KeyTable table = NewTable();

        Assert.Equal((false, 900), (table.TryFit(7201), table.Room));
        Assert.True(NewTable().TryFit(7200));
        Assert.True(table.TryFit(2000));
        table.Put([1], new Offset(7));
        Assert.False(table.TryFit(2010));
        Assert.Equal(new Offset(7), table.LastOf([1]));

        KeyTable NewTable() => KeyTable.For(1_000_000, 8000 * KeyTable.SlotBytes, pressure);
    }

    [Fact]
    public void It_never_takes_more_than_it_has_room_for()
    {
        var table = new KeyTable(KeyTable.SmallestBytes);
        Assert.InRange(table.Bytes, 1, KeyTable.SmallestBytes);
        int room = table.Room;
        for (int i = 0; i < room; i++)
            table.Put(BitConverter.GetBytes(i), new Offset(i));
        Assert.Equal(0, table.Room);
        Assert.Throws<InvalidOperationException>(() => table.Put(BitConverter.GetBytes(room), new Offset(room)));

        // A key that is there already takes nothing.
        table.Put(BitConverter.GetBytes(0), new Offset(room));
        Assert.Equal(new Offset(room), table.LastOf(BitConverter.GetBytes(0)));
        Assert.Null(table.LastOf(BitConverter.GetBytes(room)));
    }
}
