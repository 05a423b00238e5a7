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

    [Fact]
    public async Task A_failed_test_keeps_the_logs_of_its_own_disposed_brokers()
    {
        await RunAsync("of a test that passed");
        Assert.Null(BrokerLogsAttribute.EndTest(TestResult.Passed));
        await RunAsync("of a test that failed");

        string folder = Assert.IsType<string>(BrokerLogsAttribute.EndTest(TestResult.Failed));

        string[] logs = [.. Directory.GetFiles(folder, "*-broker-99.log").Select(File.ReadAllText)];
        Directory.Delete(folder, recursive: true);
        Assert.Equal(["of a test that failed\n"], logs);

        static async Task RunAsync(string line)
        {
            using BrokerProcess broker = new(99, null, "", "") { Launcher = ["sh", "-c", $"echo {line}"] };
            broker.MayExit = true;
            broker.Start();
            await Deadline.UntilAsync("the exit", TimeSpan.FromMinutes(1), () => Task.FromResult(!broker.IsRunning));
        }
    }
}
