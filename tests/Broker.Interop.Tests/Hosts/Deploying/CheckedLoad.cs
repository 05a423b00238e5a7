using System.Diagnostics;
using System.Text.Json.Nodes;
using Xunit;

namespace Broker.Interop.Tests.Hosts.Deploying;

/// <summary><c>broker chaos verify</c>, running until a test asks for its verdict.</summary>
internal sealed class CheckedLoad(Site site, Process process) : IDisposable
{
    private readonly Task<string> _output = process.StandardOutput.ReadToEndAsync();

    /// <summary>Returns once it has written records.</summary>
    public static async Task<CheckedLoad> StartAsync(Site site)
    {
        CheckedLoad load = new(site, site.Start(
            "exec env --default-signal broker chaos verify --profile prod --time 30m --rate 50 --require-failover"));
        try
        {
            await site.RunAsync(
                """
                until topic=$(broker topic list --profile prod | grep -om1 '^chaos-[^ ]*'); do sleep 1; done
                broker consume "$topic" --profile prod --from earliest --count 1 >/dev/null
                """);
            return load;
        }
        catch
        {
            load.Dispose();
            throw;
        }
    }

    /// <summary>Ends the load, which must have had a failover, and no lost, repeated or reordered record.</summary>
    public async Task VerifyAsync()
    {
        await site.RunAsync($"kill -INT {process.Id}");
        string output = await _output.WaitAsync(TimeSpan.FromMinutes(3));
        TestContext.Current.TestOutputHelper?.WriteLine(output);
        string file = Assert.Single(Directory.GetFiles(site.Home, "verdict.json", SearchOption.AllDirectories));
        JsonNode verdict = JsonNode.Parse(await File.ReadAllTextAsync(file))!;
        TestContext.Current.TestOutputHelper?.WriteLine(verdict.ToJsonString());
        Assert.Equal("passed", (string?)verdict["verdict"]);
        Assert.Contains("exercised: failover", output, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        process.Kill();
        process.Dispose();
    }
}
