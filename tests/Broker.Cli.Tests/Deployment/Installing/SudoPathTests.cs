using Broker.Workflows.Deployment.Installing;
using Xunit;

namespace Broker.Cli.Tests.Deployment.Installing;

public sealed class SudoPathTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("sudo-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("sudoers", "Defaults    secure_path = /sbin:/bin:/usr/sbin:/usr/bin", true)]
    [InlineData("sudoers.d/path", "Defaults env_reset, secure_path=\"/usr/bin\"", true)]
    [InlineData("sudoers", "Defaults\tsecure_path=\"/usr/local/sbin:/usr/local/bin:/usr/bin\"", false)]
    [InlineData("sudoers", "# Defaults secure_path = /usr/bin", false)]
    public void A_link_is_needed_only_while_sudo_cannot_find_the_executable(string file, string line, bool isNeeded)
    {
        Directory.CreateDirectory($"{_root}/etc/sudoers.d");
        File.WriteAllText($"{_root}/etc/{file}", $"Defaults env_reset\n{line}\n");
        Assert.Equal(isNeeded, SudoPath.NeedsLink(_root));

        File.WriteAllText($"{Directory.CreateDirectory($"{_root}/usr/bin").FullName}/broker", "");
        Assert.False(SudoPath.NeedsLink(_root));
    }
}
