using System.Diagnostics;
using System.Text.RegularExpressions;
using Xunit;

namespace Broker.HttpApi.Tests;

/// <summary>Runs a shell script in which "# " starts a line of expected output.</summary>
internal static class CurlExamples
{
    public static async Task CheckAsync(string script, string? password, CancellationToken token)
    {
        string output = await RunAsync(script, password, token);

        Assert.Equal(Regex.Count(script, "\"remedy\""), Regex.Count(output, "\"remedy\""));
        IEnumerable<string> shown =
            Regex.Matches(script, "(?m)^# (.*)").SelectMany(m => m.Groups[1].Value.Split("..."));
        foreach (string text in shown)
        {
            Assert.True(output.Contains(text), $"Expected {text} in {output}");
            output = output[(output.IndexOf(text, StringComparison.Ordinal) + text.Length)..];
        }
    }

    private static async Task<string> RunAsync(string script, string? password, CancellationToken token)
    {
        // The live tail never ends by itself, so it is closed after its first event.
        const string Curl = """
            curl() {
                [ "$1" = -N ] || { command curl -sS -m 90 "$@"; return; }
                exec 3< <(exec curl -sS -m 90 "$@")
                head -n 3 <&3
                kill $!
            }

            """;
        using Process shell = Process.Start(new ProcessStartInfo("bash", ["-euc", Curl + script])
        {
            RedirectStandardOutput = true,
            Environment = { ["ADMIN_PASSWORD"] = password, ["no_proxy"] = "127.0.0.1" },
        })!;
        string output = await shell.StandardOutput.ReadToEndAsync(token);
        await shell.WaitForExitAsync(token);
        Assert.True(shell.ExitCode == 0, output);
        return output;
    }
}
