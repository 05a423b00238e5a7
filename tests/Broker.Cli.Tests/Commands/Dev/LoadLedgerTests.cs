using Broker.Cli.Commands.Dev;
using Xunit;

namespace Broker.Cli.Tests.Commands.Dev;

public sealed class LoadLedgerTests
{
    private readonly LoadLedger _ledger = new();

    [Fact]
    public void A_write_acknowledged_during_a_read_is_neither_read_nor_lost()
    {
        _ledger.Acknowledge(new(0, 0));
        List<LoadLedger.Write> expected = _ledger.Unchecked();
        _ledger.Acknowledge(new(1, 1));
        _ledger.Check(expected, [new(0, 0)]);

        Assert.Equal((2, 1, 0), _ledger.Counts);
        Assert.Equal([new(1, 1)], _ledger.Unchecked());
    }

    [Fact]
    public void A_write_whose_offset_was_reused_is_lost_once()
    {
        _ledger.Acknowledge(new(5, 0));
        _ledger.Acknowledge(new(5, 1));
        _ledger.Check(_ledger.Unchecked(), [new(5, 1)]);
        _ledger.Check(_ledger.All(), [new(5, 1)]);

        Assert.Equal((2, 1, 1), _ledger.Counts);
    }
}
