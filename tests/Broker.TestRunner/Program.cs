using System.Runtime.InteropServices;
using Broker.TestRunner;
using Broker.TestRunner.Checkouts;
using Broker.TestRunner.Jobs;
using Broker.TestRunner.Planning;

// scripts/test starts this program in the root of the checkout.
using var stop = new CancellationTokenSource();
int stoppedCode = 0;
using PosixSignalRegistration interrupt = StopOn(PosixSignal.SIGINT, 130);
using PosixSignalRegistration terminate = StopOn(PosixSignal.SIGTERM, 143);
using PosixSignalRegistration hangUp = StopOn(PosixSignal.SIGHUP, 143);
try
{
    Options options = Options.Parse(args);
    if (options.ShowsHelp)
    {
        Console.WriteLine(Options.Usage);
        return 0;
    }

    ExportVariables(options);
    var checkout = new Checkout(Environment.CurrentDirectory);
    List<Suite> suites = Suite.FindAll(checkout);
    var plan = new Plan(checkout, options, suites, JobCatalog.Create(suites), Environment.GetEnvironmentVariable);
    if (options.Lists)
    {
        List(options, plan);
        return 0;
    }

    return await new TestRun(checkout, options, plan, Console.Out).RunAsync(stop.Token) ? 0 : 1;
}
catch (UsageException error)
{
    await Console.Error.WriteLineAsync($"test: {error.Message}");
    return error.ExitCode;
}
catch (OperationCanceledException) when (stop.IsCancellationRequested)
{
    await Console.Error.WriteLineAsync("test: stopped");
    return stoppedCode;
}

PosixSignalRegistration StopOn(PosixSignal signal, int exitCode) => PosixSignalRegistration.Create(signal, context =>
{
    (context.Cancel, stoppedCode) = (true, exitCode);
    stop.Cancel();
});

static void List(Options options, Plan plan)
{
    if (options.Selection == Selection.Gate)
        JobListing.Print(Console.Out, plan.Jobs);
    else if (options.Selection == Selection.Due || options.Jobs.Count > 0)
        JobListing.Print(Console.Out, plan.Statuses());
    else
        plan.Suites.ForEach(suite => Console.WriteLine(suite.FullName));
}

static void ExportVariables(Options options)
{
    if (!options.Installs)
        Environment.SetEnvironmentVariable("BROKER_NO_INSTALL", "1");
    // Other clones should not build the same releases and executable again, or repeat the jobs that passed.
    if ((options.Selection is Selection.Gate or Selection.Due || options.Jobs.Count > 0)
        && Environment.GetEnvironmentVariable(JobResults.CacheVariable) is null)
    {
        string cache = Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } given
            ? given
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache");
        Environment.SetEnvironmentVariable(JobResults.CacheVariable, Path.Combine(cache, "broker", "releases"));
    }
}
