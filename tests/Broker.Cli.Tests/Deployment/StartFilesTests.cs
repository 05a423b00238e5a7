using Broker.Server.Configuration;
using Broker.Workflows.Deployment;
using Xunit;
using static Broker.Cli.Tests.Deployment.PreparedCluster;

namespace Broker.Cli.Tests.Deployment;

public sealed class StartFilesTests : IDisposable
{
    private readonly PreparedCluster _prod = new();
    private readonly BrokerOptions _running;

    public StartFilesTests()
    {
        _prod.Apply(Hosts("a"));
        _running = Bundle.Load("", File.ReadAllBytes(Config), Bundle.Files($"{_prod.Path}/a"));
        File.WriteAllText(Executable, "old");
    }

    private string Config => $"{_prod.Path}/a/broker.json";

    private string Executable => $"{_prod.Folder}/executable";

    public void Dispose() => _prod.Dispose();

    [Fact]
    public void A_new_executable_or_password_needs_a_restart_and_a_new_certificate_does_not()
    {
        StartFiles files = new(_running, Config, () => _running, Executable);
        _prod.Apply(Hosts() with { Renews = true });
        Assert.Empty(files.FindChanged());
        Assert.Equal((false, 2), (files.IsExecutableReplaced, files.ReadBundle()!.Revision));

        File.WriteAllText(Executable, "the new release");
        File.WriteAllText($"{_prod.Path}/a/admin.password", "another");
        Assert.Equal([Executable, $"{_prod.Path}/a/admin.password"], files.FindChanged());
        Assert.True(files.IsExecutableReplaced);
    }

    [Fact]
    public void A_configuration_that_is_no_regular_file_is_not_read_again()
    {
        Assert.Throws<IOException>(new StartFiles(_running, Config, Fail, Executable).LoadOptions);
        Assert.Same(_running, new StartFiles(_running, "/dev/null", Fail, Executable).LoadOptions());

        static BrokerOptions Fail() => throw new IOException();
    }
}
