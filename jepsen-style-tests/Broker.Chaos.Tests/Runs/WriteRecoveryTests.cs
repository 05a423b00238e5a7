using Broker.Chaos.Histories;
using Broker.Chaos.Runs;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Chaos.Tests.Runs;

public sealed class WriteRecoveryTests
{
    /// <summary>A step is a key's invocation or outcome, a number of seconds, or the end of the faults.</summary>
    [Theory]
    [InlineData("0:Invoke 0:Ok end 1:Invoke", true)]
    [InlineData("0:Invoke 2 end", false)]
    [InlineData("0:Invoke 0:Fail end", false)]
    [InlineData("0:Invoke 2 end 1:Invoke 1:Ok", false)]
    [InlineData("0:Invoke 2 end 10 0:Info 0:Invoke 0:Ok", true)]
    [InlineData("0:Invoke 300 0:Info end 0:Invoke 29 0:Info", false)]
    [InlineData("0:Invoke 300 0:Info end 0:Invoke 31 0:Info", true)]
    [InlineData("end 20 0:Invoke 20 0:Info", false)]
    [InlineData("0:Invoke 0:Fail 0:Delete end", true)]
    public void The_clients_stop_once_writes_have_resumed_or_failed_for_the_limit(string steps, bool stops)
    {
        FakeTimeProvider clock = new();
        WriteRecovery writes = new(clock);
        long end = 0;
        foreach (string step in steps.Split(' '))
        {
            if (int.TryParse(step, out int seconds))
                clock.Advance(TimeSpan.FromSeconds(seconds));
            else if (step == "end")
                end = clock.GetTimestamp();
            else if (Enum.TryParse(step[2..], out OperationType type))
                writes.Note(new(0, 0, 0, type, Functions.Send, new Steps([new Send(step[0] - '0', 1)])));
            else
                writes.Note(new(0, 0, 0, OperationType.Invoke, Functions.Delete, new Keys([step[0] - '0'])));
        }

        Assert.Equal(stops, writes.IsDecided(end, TimeSpan.FromSeconds(30)));
    }
}
