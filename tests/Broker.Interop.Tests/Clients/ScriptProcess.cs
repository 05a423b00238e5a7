using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Broker.Interop.Tests.Clients;

/// <summary>A process of a stock client's script, which answers one request after the other, each a line.</summary>
internal sealed class ScriptProcess : IDisposable
{
    private const int ErrorsShown = 40;
    private readonly Process _process;
    private readonly string _name;
    private readonly Queue<string> _errors = new();

    public ScriptProcess(string interpreter, string script)
    {
        StockClients.RequireScript(script);
        _name = Path.GetFileName(script);
        _process = Process.Start(new ProcessStartInfo(interpreter, [script])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        }) ?? throw new InvalidOperationException($"{script} did not start");
        _process.ErrorDataReceived += (_, line) => Note(line.Data);
        _process.BeginErrorReadLine();
    }

    /// <summary>The last lines that it printed to stderr.</summary>
    public string Errors
    {
        get
        {
            lock (_errors)
                return string.Join('\n', _errors);
        }
    }

    /// <summary>For what has no answer, since it goes on until the process is killed.</summary>
    public async Task TellAsync(JsonObject request)
    {
        await _process.StandardInput.WriteLineAsync(request.ToJsonString());
        await _process.StandardInput.FlushAsync();
    }

    /// <summary>What it answers may be an error of the client's; no answer at all is an exception.</summary>
    public async Task<JsonNode> AskAsync(JsonObject question)
    {
        await TellAsync(question);
        try
        {
            string? line = await _process.StandardOutput.ReadLineAsync().WaitAsync(ChildProcess.Limit);
            return JsonNode.Parse(line ?? throw new StockClientException($"{_name} ended\n{Errors}"))!;
        }
        catch (TimeoutException)
        {
            throw new StockClientException(
                $"{_name} did not answer {question["verb"]} within {ChildProcess.Limit.TotalSeconds:0} s\n{Errors}");
        }
    }

    /// <summary>SIGKILL, if it has not ended.</summary>
    public void Dispose()
    {
        if (!_process.HasExited)
            _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
    }

    private void Note(string? line)
    {
        lock (_errors)
        {
            _errors.Enqueue(line ?? "");
            if (_errors.Count > ErrorsShown)
                _errors.Dequeue();
        }
    }
}
