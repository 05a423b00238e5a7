using Broker.Chaos.Network;
using Xunit;

namespace Broker.Interop.Tests.Links;

/// <summary>
/// Runs a test in a second process inside a <see cref="Sandbox"/>. Its in-process clients can then reach brokers in
/// network namespaces, and the machine's own network is not changed.
/// </summary>
internal static class Sandboxed
{
    /// <param name="test">The body of the calling test. It gets a temporary directory.</param>
    public static async Task RunAsync(Func<string, Task> test)
    {
        if (Sandbox.IsThere)
        {
            await test(Directory.CreateTempSubdirectory("cluster-").FullName);
            return;
        }

        Requires.Namespaces();
        Requires.Programs("nsenter", "ip", "nft", "kcat");
        ITestContext context = TestContext.Current;
        string folder = Directory.CreateTempSubdirectory("sandbox-").FullName;
        bool keepsLogs = false;
        try
        {
            string log = Path.Combine(folder, "test.log");
            int code = await Sandbox.RunAsync(
                [
                    "env", $"TMPDIR={folder}", "sh", "-c", """exec "$@" >"$0" 2>&1""", log,
                    Path.Combine(AppContext.BaseDirectory, typeof(Sandboxed).Assembly.GetName().Name!),
                    "-noColor", "-noLogo", "-showLiveOutput",
                    "-preEnumerateTheories", "-displayName", context.Test!.TestDisplayName,
                ],
                context.CancellationToken);
            string output = await File.ReadAllTextAsync(log, context.CancellationToken);
            keepsLogs = code != 0;
            Assert.True(code == 0, $"{output}\nThe logs are kept in {folder}.");
            Assert.Contains("Total: 1, Errors: 0, Failed: 0, Skipped: 0", output, StringComparison.Ordinal);
            context.TestOutputHelper!.WriteLine(output);
        }
        finally
        {
            if (!keepsLogs)
                Directory.Delete(folder, recursive: true);
        }
    }
}
