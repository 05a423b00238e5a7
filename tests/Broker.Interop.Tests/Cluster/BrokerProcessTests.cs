using Xunit;

namespace Broker.Interop.Tests.Cluster;

public sealed class BrokerProcessTests
{
    [Fact]
    public async Task An_exit_fails_the_test_and_keeps_the_log_even_after_a_restart()
    {
        using BrokerProcess broker = new(1, null, "", "") { Launcher = ["sh", "-c", "echo crashed; exit 3"] };
        broker.Start();
        await Deadline.UntilAsync("the exit", TimeSpan.FromMinutes(1), () => Task.FromResult(!broker.IsRunning));
        broker.Launcher = ["sh", "-c", "exec sleep 600"];
        broker.Start();

        string message = Assert.ThrowsAny<Exception>(broker.Dispose).Message;

        broker.MayExit = true;
        Assert.Contains("broker 1 exited unexpectedly with code 3", message);
        Assert.Equal(["crashed"], File.ReadLines(message.Split(' ')[^1]));
    }
}
