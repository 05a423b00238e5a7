using System.Diagnostics;
using System.Globalization;
using Xunit;

namespace Broker.Interop.Tests.Manual;

/// <summary>
/// Runs bash scripts on a machine of their own: new network, mount and process namespaces. Examples can use any port
/// and the names in <see cref="Hosts"/>, and reach nothing outside. Variables carry over from one script to the next.
/// </summary>
internal sealed class Terminal : IAsyncDisposable
{
    /// <summary>The names on line N, counted from 1, have the address 127.0.0.N.</summary>
    private static readonly string[] Hosts =
    [
        "localhost broker1 standby-1", "broker-1", "broker-2", "broker-3", "broker-4", "east-1", "east-2", "east-3",
        "west-1", "kafka1 registry old1 site-1", "old-registry",
    ];

    // Process 1 runs each script that it is sent. When its input closes, the kernel ends all other processes.
    private const string Init = """
        set -e
        ip link set lo up
        mkdir bin home tmp lib etc work/scripts work/scripts/lib
        mount -t tmpfs tmpfs etc && mkdir etc/{upper,work}
        mount -t overlay overlay -o "lowerdir=/etc,upperdir=$PWD/etc/upper,workdir=$PWD/etc/work" /etc
        mount --bind hosts /etc/hosts
        mount --bind lib /var/lib
        ln -s "$BROKER_EXECUTABLE" bin/broker
        ln -s /usr/bin/python3 bin/
        ln -s "$CHECKOUT/cluster-configs" work/
        cp "$CHECKOUT"/scripts/{broker,cluster,run} work/scripts/
        cp "$CHECKOUT/scripts/lib/brokers.py" work/scripts/lib/
        echo 'BROKER=$BROKER_EXECUTABLE; build_broker() { :; }' >work/scripts/lib/build.sh
        touch variables
        cd work
        set +e
        echo ready
        while read -r step; do
            bash "$step.sh" <"$step.in" >"$step.out" 2>"$step.err"
            echo $?
        done
        """;

    private const string Prelude = """
        set -aeo pipefail
        . "$TERMINAL/variables"
        trap 'export -p >"$TERMINAL/variables"' EXIT

        # await CONDITION
        await() {
            local limit=$((SECONDS + 240))
            until eval "$1" >"$LOGS/await" 2>&1; do
                ((SECONDS < limit)) || { echo "Timed out: $1"; cat "$LOGS/await"; return 1; } >&2
                sleep 0.5
            done
        }
        # background NAME COMMAND...
        background() { setsid "${@:2}" >>"$LOGS/$1.log" 2>&1 & echo $! >"$LOGS/$1.pid"; }
        # signal NAME SIGNAL, and stop NAME [SIGNAL]
        signal() { kill "-$2" -- "-$(<"$LOGS/$1.pid")"; }
        stop() { signal "$1" "${2:-TERM}"; await "! signal $1 0"; }
        # serve HOST... starts the brokers in HOST.json, and ready HOST[:PORT]... waits for them.
        serve() { for each; do background "$each" broker serve --config "$each.json"; done; }
        ready() {
            for each; do
                [[ $each = *:* ]] || each+=:8080
                await "curl -fsS http://$each/health/ready"
            done
        }
        dev() { background dev broker dev; ready 127.0.0.1:9292; }
        # refused COMMAND... prints the error of a command that must fail.
        refused() { if "$@" 2>&1; then echo "Not refused: $*" >&2; return 1; fi; }
        k() { kcat -b "${BROKER_BOOTSTRAP:-127.0.0.1:9092}" "$@"; }
        # seed TOPIC NAME writes four records with keys and a header: text, a tombstone, JSON and binary data.
        seed() { printf "$2-a:one\n$2-b:\n$2-c:{\"n\": 3}\n$2-d:\xff\xfe\n" | k -P -t "$1" -Z -K: -H "origin=$2"; }
        # dump TOPIC prints everything about its records except their offsets.
        dump() { k -C -t "$1" -eq -f '%p %T %K:%k %S:%s %h\n' | cat -v | sort -s -n -k1,1; }
        values() { k -C -t "$1" -eq | sort; }
        topics() { k -LJ | jq -r '.topics[].topic' | sort; }
        # json FILTER ARGUMENTS... applies a jq filter to the result of a broker command.
        json() { broker "${@:2}" --format json | jq -cr "$1"; }

        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("manual-").FullName;
    private readonly Process _init;
    private int _steps;

    public Terminal()
    {
        File.WriteAllLines(Path.Combine(_folder, "hosts"), Hosts.Select((names, n) => $"127.0.0.{n + 1} {names}"));
        Directory.CreateDirectory(Path.Combine(_folder, "logs"));
        Directory.CreateDirectory(Work);
        string[] user = Environment.IsPrivilegedProcess ? [] : ["--map-root-user"];
        ProcessStartInfo start = new(
            "unshare", [.. user, "--net", "--mount", "--pid", "--kill-child", "--mount-proc", "bash", "-c", Init])
        {
            WorkingDirectory = _folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        IDictionary<string, string?> variables = start.Environment;
        foreach (string name in variables.Keys.Where(name => !name.StartsWith("DOTNET_", StringComparison.Ordinal))
            .Except(["PATH"]).ToList())
        {
            variables.Remove(name);
        }

        variables["PATH"] = $"{_folder}/bin:{variables["PATH"]}:/usr/sbin:/sbin";
        variables["HOME"] = $"{_folder}/home";
        variables["TMPDIR"] = $"{_folder}/tmp";
        variables["LOGS"] = $"{_folder}/logs";
        variables["TERMINAL"] = _folder;
        variables["CHECKOUT"] = Tree.Root;
        variables["BROKER_EXECUTABLE"] = Path.GetFullPath(Tree.Executable);
        _init = Process.Start(start)!;
    }

    /// <summary>The scripts' current directory. Its <c>scripts</c> are the checkout's, but build nothing.</summary>
    public string Work => Path.Combine(_folder, "work");

    /// <summary>The end of the output of each background process.</summary>
    public IEnumerable<string> Logs =>
        from file in Directory.GetFiles(Path.Combine(_folder, "logs"), "*.log")
        select $"--- {Path.GetFileName(file)}\n{string.Join('\n', File.ReadLines(file).TakeLast(15))}";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static string AddressOf(string host) =>
        $"127.0.0.{Array.FindIndex(Hosts, names => names.Split(' ').Contains(host)) + 1}";

    public async Task<(int Code, string Output, string Errors)> RunAsync(string script, string input)
    {
        if (_steps == 0)
            Assert.Equal("ready", await _init.StandardOutput.ReadLineAsync(Token));
        string step = Path.Combine(_folder, $"{++_steps}");
        await File.WriteAllTextAsync($"{step}.sh", Prelude + script, Token);
        await File.WriteAllTextAsync($"{step}.in", input, Token);
        await _init.StandardInput.WriteLineAsync(step);
        int code = int.Parse((await _init.StandardOutput.ReadLineAsync(Token))!, CultureInfo.InvariantCulture);
        return (code, File.ReadAllText($"{step}.out"), File.ReadAllText($"{step}.err"));
    }

    public async ValueTask DisposeAsync()
    {
        _init.StandardInput.Close();
        // A script may still be running after a timeout.
        if (!_init.WaitForExit(TimeSpan.FromSeconds(10)))
            _init.Kill(entireProcessTree: true);
        await _init.WaitForExitAsync();
        _init.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
