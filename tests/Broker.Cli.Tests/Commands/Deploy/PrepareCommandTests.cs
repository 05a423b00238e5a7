using System.Diagnostics;
using Xunit;

namespace Broker.Cli.Tests.Commands.Deploy;

[Trait("Tier", "Default")]
public sealed class PrepareCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("prepare-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_suggested_commands_bring_the_executable_to_a_new_host_and_bracket_an_IPv6_address()
    {
        Assert.Contains(
            "  scp -r dist/broker 'my prod/2001:db8::1' '[2001:db8::1]:'\n"
            + "  ssh 2001:db8::1 sudo ./broker deploy install 2001:db8::1\n",
            await PrepareAsync("2001:db8::1"));
        Assert.Contains(
            "  scp -r 'my prod/2001:db8::1' '[2001:db8::1]:'\n  ssh 2001:db8::1 sudo broker deploy install",
            await PrepareAsync("--renew"));
        Assert.Contains("""scp -r 'my prod'/$host "[$host]:" &&""", await PrepareAsync("--change-ca=trust"));
    }

    private async Task<string> PrepareAsync(string argument)
    {
        using Process process = Process.Start(
            new ProcessStartInfo(
                Path.Combine(AppContext.BaseDirectory, "broker"),
                ["deploy", "prepare", "my prod", "--profile=prod", argument])
            {
                WorkingDirectory = _folder,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment = { ["XDG_CONFIG_HOME"] = _folder },
            })!;
        string output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        Assert.Equal(0, await CliFixture.WaitForExitAsync(process));
        return output;
    }
}
