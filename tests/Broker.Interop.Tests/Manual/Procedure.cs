using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Xunit;
using Xunit.v3;

namespace Broker.Interop.Tests.Manual;

/// <summary>
/// The base of tests that run the manual's shell blocks in a <see cref="Terminal"/>. A test fails unless it has run
/// every block that its <see cref="RunsAttribute"/> names. A wrong result fails it at the end, so one run reports all.
/// </summary>
[Trait("Tier", "Full")]
public abstract class Procedure : IAsyncDisposable
{
    private readonly HashSet<string> _run = [];
    private readonly List<string> _failures = [];
    private Terminal? _terminal;

    /// <summary>The standard input of the following scripts.</summary>
    protected string Input { get; set; } = "";

    private static string[] Declared =>
    [
        .. ((IXunitTestMethod)TestContext.Current.TestMethod!).Method.GetCustomAttributes<RunsAttribute>()
            .SelectMany(each => each.Ids),
    ];

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (TestContext.Current.TestState?.Result == TestResult.Passed)
            _failures.AddRange(Declared.Except(_run).Select(id => $"The test did not run {id}."));
        if (_terminal is not null)
        {
            if (_failures.Count > 0 || TestContext.Current.TestState?.Result == TestResult.Failed)
                Log(string.Join('\n', _terminal.Logs));
            await _terminal.DisposeAsync();
        }

        Assert.True(_failures.Count == 0, string.Join('\n', _failures));
    }

    /// <summary>Runs the test's own script, which must succeed, and returns its standard output.</summary>
    protected async Task<string> RunAsync(string script) => (await ExecuteAsync(script, 0)).Output;

    /// <summary>Runs a block, and returns all that it prints. Its lines that start with "# " must be in that.</summary>
    /// <param name="edits">Pairs of a text in the block and its replacement.</param>
    protected Task<string> ExampleAsync(string heading, params string[] edits) => ExampleAsync(heading, 0, edits);

    protected async Task<string> ExampleAsync(string heading, int exitCode, params string[] edits)
    {
        string text = TextOf(heading, edits);
        (string output, string errors) = await ExecuteAsync(
            Regex.Replace(text, "(?m)^broker dev +# in another terminal.*", "dev"), exitCode);
        IEnumerable<string> shown = Regex.Matches(text, "(?m)^# (.*)").SelectMany(m => m.Groups[1].Value.Split("..."));
        Expect(output, [.. shown.Select(Regex.Escape)]);
        return $"{output}\n{errors}";
    }

    /// <summary>Starts a block that does not end. Its output goes to <c>$LOGS/NAME.log</c>.</summary>
    protected Task StartExampleAsync(string name, string heading, params string[] edits)
    {
        Save($"{name}.sh", TextOf(heading, edits));
        return RunAsync($"background {name} bash -eo pipefail {name}.sh");
    }

    /// <summary>Checks the whole standard output of a script.</summary>
    protected async Task ExpectAsync(string script, string expected)
    {
        string actual = await RunAsync(script);
        if (actual != expected)
            _failures.Add($"{script}\nprinted:\n{actual}\ninstead of:\n{expected}");
    }

    /// <summary>Checks that regular expressions match a text one after another.</summary>
    protected void Expect(string text, params string[] patterns)
    {
        int position = 0;
        foreach (string pattern in patterns)
        {
            Match match = new Regex(pattern, RegexOptions.Multiline).Match(text, position);
            if (match.Success)
                position = match.Index + match.Length;
            else
                _failures.Add($"Expected {pattern} after position {position} in:\n{text}");
        }
    }

    /// <summary>Adds four records to a topic, and returns what <c>dump</c> then prints.</summary>
    protected async Task<string> SeedAsync(string topic, string name = "first")
    {
        string records = await RunAsync($"seed {topic} {name}; dump {topic}");
        Assert.Equal(4, Regex.Count(records, $"origin={name}"));
        return records;
    }

    protected void Save(string file, string text) => File.WriteAllText(Path.Combine(Open().Work, file), text);

    /// <summary>Writes HOST.json for each broker of a cluster. The first three are its voters.</summary>
    /// <param name="hosts">Separated by spaces.</param>
    /// <param name="settings">As KEY=VALUE.</param>
    protected void Configure(string hosts, params string[] settings)
    {
        string[] names = hosts.Split(' ');
        foreach ((int index, string host) in names.Index())
        {
            string address = Terminal.AddressOf(host);
            JsonObject config = new()
            {
                ["broker.id"] = index + 1,
                ["data.dir"] = $"{Open().Work}/{host}",
                ["listeners.client.bind"] = $"{address}:9092",
                ["listeners.client.advertised"] = $"{host}:9092",
                ["peer.bind"] = $"{address}:9192",
                ["peer.advertised"] = $"{host}:9192",
                ["http.bind"] = $"{address}:8080",
                ["metadata.voters"] = string.Join(',', names.Take(3).Select((name, n) => $"{n + 1}@{name}:9192")),
            };
            foreach (string[] pair in settings.Select(setting => setting.Split('=', 2)))
                config[pair[0]] = pair[1].Replace("$PWD", Open().Work).Replace("$ADDRESS", address);
            Save($"{host}.json", config.ToJsonString());
        }
    }

    /// <summary>Configures and starts a cluster, and makes it the default of the commands.</summary>
    protected Task ServeAsync(string hosts, params string[] settings)
    {
        Configure(hosts, settings);
        string servers = string.Join(',', hosts.Split(' ').Select(host => $"{host}:9092"));
        return RunAsync($"serve {hosts}; ready {hosts}; BROKER_BOOTSTRAP={servers}");
    }

    /// <summary>Runs a script with Debian's Python, which has the client libraries.</summary>
    protected Task<string> PythonAsync(string module, string program)
    {
        RequirePython(module);
        Save("program.py", program);
        return RunAsync("python3 program.py");
    }

    protected static void RequirePython(string module) =>
        Requires.Success($"the Python module {module}", Clients.StockClients.Python, "-c", $"import {module}");

    private static void Log(string text) => TestContext.Current.TestOutputHelper!.WriteLine(text);

    private string TextOf(string heading, string[] edits)
    {
        string id = Assert.Single(Declared, each => each.EndsWith($"#{heading}", StringComparison.Ordinal));
        string text = Assert.Single(
            CodeBlock.Of(id.Split('#')[0]), block => block.Id == id && block.Language == CodeBlock.Shell).Text;
        foreach (string[] edit in edits.Chunk(2))
        {
            Assert.Contains(edit[0], text);
            text = text.Replace(edit[0], edit[1]);
        }

        _run.Add(id);
        return text;
    }

    private async Task<(string Output, string Errors)> ExecuteAsync(string script, int exitCode)
    {
        Log($"$ {script.TrimEnd()}");
        (int code, string output, string errors) = await Open().RunAsync(script, Input);
        Log(output + errors);
        Assert.True(code == exitCode, $"Exit code {code} instead of {exitCode}:\n{script}\n{errors}");
        return (output.TrimEnd('\n'), errors);
    }

    private Terminal Open()
    {
        Requires.Namespaces();
        Requires.Programs("ip", "setsid", "kcat", "curl", "jq");
        return _terminal ??= new();
    }
}
