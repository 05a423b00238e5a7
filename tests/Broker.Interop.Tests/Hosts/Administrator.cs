using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Hosts;

/// <summary>Creates the secrets of a production sample, and runs clients as its user admin.</summary>
/// <param name="launcher">The command prefix that runs a program in the cluster's network.</param>
/// <param name="folder">The parent of the folder with the secrets.</param>
internal sealed class Administrator(string[] launcher, string folder)
{
    private const string Password = "initial-admin-password";

    public string Secret(string name) => Path.Combine(folder, "secrets", name);

    /// <param name="hosts">For each certificate, its comma-separated names.</param>
    public async Task CreateSecretsAsync(params IEnumerable<string> hosts)
    {
        await ChildProcess.RunAsync(
            Tree.Executable, ["tls", "create", Secret(""), .. hosts.Select(host => $"--broker={host}")]);
        await File.WriteAllTextAsync(Secret("admin.password"), Password + "\n");
        await File.WriteAllTextAsync(
            Secret("admin.properties"),
            $"""
            security.protocol=SASL_SSL
            ssl.ca.location={Secret("ca.crt")}
            sasl.mechanism=SCRAM-SHA-512
            sasl.username=admin
            sasl.password={Password}
            """);
    }

    /// <summary>Runs a script whose arguments are the executable, the address and the admin's profile.</summary>
    public Task<string> RunAsync(string address, string script) => ChildProcess.RunAsync(
        launcher[0],
        [.. launcher[1..], "bash", "-ec", script, "bash", Tree.Executable, address, Secret("admin.properties")]);

    /// <summary>Only the administrator gets in, and its record survives a fault.</summary>
    public async Task VerifyAsync(string address, Func<Task> injectFault)
    {
        await RunAsync(address, """
            "$1" topic create t -b $2 --command-config "$3"
            echo hello | kcat -P -F "$3" -b $2 -t t
            """);
        await Assert.ThrowsAsync<StockClientException>(() => RunAsync(address, "kcat -L -m1 -b $2"));
        var refused = await Assert.ThrowsAsync<StockClientException>(
            () => RunAsync(address, """kcat -L -m3 -F "$3" -X sasl.password=wrong -b $2"""));
        Assert.Contains("authentication", refused.Message, StringComparison.OrdinalIgnoreCase);

        await injectFault();
        Assert.Equal("hello\n", await RunAsync(address, """kcat -CEq -c1 -m30 -F "$3" -b $2 -t t"""));
    }
}
