using Broker.Interleaving.Rewriting;

namespace Broker.Interleaving.Scheduling;

/// <summary>
/// Runs one thread at a time: the runnable one with the highest priority. The seed assigns the priorities and changes
/// them at random points, so that a thread can stay preempted for long. Only the running thread uses this state.
/// </summary>
internal sealed class Scheduler : SynchronizationContext
{
    private const int MaxSteps = 2_000_000;
    private const int ReshuffleSteps = 2000;
    private const int ReportedSwitches = 30;
    private static readonly TimeSpan HangTimeout = TimeSpan.FromMinutes(2);

    private readonly int _seed;
    private readonly Random _choices;
    private readonly double _switchRate;
    private readonly Queue<(ControlledThread From, Site? At, ControlledThread To)> _switches = new();
    private readonly ManualResetEventSlim _ended = new(initialState: false, spinCount: 0);
    private Task? _scenario;
    private ControlledThread? _running;
    private InterleavingException? _failure;
    private bool _isEnding;
    private int _spawned;
    private int _steps;

    public Scheduler(int seed, PlantedRace? planted)
    {
        _seed = seed;

        // Random's sequences for consecutive seeds are correlated.
        uint mixed = (uint)seed * 0x9E3779B1;
        _choices = new Random((int)((mixed ^ (mixed >> 15)) * 0x85EBCA6B >> 1));
        _switchRate = 0.5 / (1 << (seed % 5));
        Random = new Random(_choices.Next());
        Time = new VirtualTime(this);
        Planted = planted;
    }

    public VirtualTime Time { get; }

    public Random Random { get; }

    public PlantedRace? Planted { get; }

    /// <summary>The threads that have not finished.</summary>
    public List<ControlledThread> Threads { get; } = [];

    /// <summary>Runs until the scenario has returned and no thread can run.</summary>
    public void Execute(Func<Run, Task> scenario)
    {
        _scenario = Start(() => scenario(new Run(this)));
        Resume(Threads[0]);
        for (int seen = -1; !_ended.Wait(HangTimeout); seen = _steps)
        {
            if (seen == _steps)
                throw _failure ?? Describe($"{_running} blocks outside the scheduler after {_running?.Site}", null);
        }

        if (_failure is not null)
            throw _failure;
    }

    public override void Post(SendOrPostCallback d, object? state)
    {
        if (ControlledThread.Current?.Scheduler == this)
            Spawn("continuation", () => d(state));
        else
            _failure ??= new InterleavingException(_seed, "a real timer or I/O resumed the scenario", "", null);
    }

    public ControlledThread Spawn(string kind, Action work)
    {
        var thread = new ControlledThread(this, ++_spawned, kind, work) { Priority = _choices.NextDouble() };
        Threads.Add(thread);
        return thread;
    }

    public Task Start(Func<Task> work)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Spawn("thread", async () =>
        {
            try
            {
                await work();
                done.SetResult();
            }
            catch (Exception failure)
            {
                Fail(failure);
            }
        });
        return done.Task;
    }

    public void RunToEnd(ControlledThread thread)
    {
        try
        {
            thread.Work();
        }
        catch (Exception failure)
        {
            Fail(failure);
        }

        thread.IsFinished = true;
        Threads.Remove(thread);
        CountStep();
        ControlledThread? next = ChooseNext(thread);

        // A failure unwinds threads at arbitrary points, so a later run must not inherit their thread-static fields.
        if (_failure is null)
            thread.Worker!.Release();
        else
            thread.Worker!.Retire();
        Resume(next);
    }

    public void MaybeSwitch(bool isSynchronization)
    {
        if (ControlledThread.Current is not { AtomicDepth: 0 } thread)
            return;

        CountStep();
        if (_isEnding)
            return;

        if (_choices.NextDouble() < (isSynchronization ? _switchRate : _switchRate / 4))
            thread.Priority = _choices.Next(2) == 0 ? -_steps : _choices.NextDouble();
        else if (!isSynchronization && _failure is null)
            return;

        Switch(thread);
    }

    public void Block(string what, Func<bool> isOver)
    {
        ControlledThread thread = ControlledThread.Current!;
        if (isOver())
            return;

        CountStep();
        thread.Wait = (what, isOver);
        Switch(thread);
        thread.Wait = null;
    }

    public void BlockUntilIdle()
    {
        ControlledThread thread = ControlledThread.Current!;
        thread.WaitsForIdle = true;
        Block("the other threads", () => false);
        thread.WaitsForIdle = false;
    }

    public void Fail(string reason, Exception? cause = null)
    {
        if (!_isEnding)
            _failure ??= Describe(reason, cause);
    }

    private void Fail(Exception cause) => Fail($"{cause.GetType().Name}: {cause.Message}", cause);

    private void CountStep()
    {
        if (++_steps % ReshuffleSteps == 0)
            Threads.ForEach(thread => thread.Priority = _choices.NextDouble());
        if (_steps == MaxSteps)
            Fail($"livelock: not finished after {MaxSteps} steps and {Time.Elapsed} of virtual time");
        if (_steps > 2 * MaxSteps)
        {
            // This thread catches the exception that should unwind it, and loops.
            _ended.Set();
            Thread.Sleep(Timeout.Infinite);
        }
    }

    private void Switch(ControlledThread thread)
    {
        if (!_isEnding && ChooseNext(thread) is { } next && next != thread)
        {
            Resume(next);
            thread.Worker!.AwaitTurn();
        }

        if (_isEnding)
            throw new ThreadInterruptedException("The run has ended.");
    }

    private void Resume(ControlledThread? next)
    {
        _running = next;
        if (next is null)
            _ended.Set();
        else
            Worker.Resume(next);
    }

    private ControlledThread? ChooseNext(ControlledThread current)
    {
        while (current.Worker!.TakePoolWork() is { } work)
            Spawn("task", work);

        // Wait conditions may run instrumented code.
        current.AtomicDepth++;
        ControlledThread? next = _isEnding || _failure is not null ? null : FindRunnable();
        current.AtomicDepth--;
        if (next is null)
        {
            // Unwinds the started threads one by one, which releases their locks and workers.
            _isEnding = true;
            return Threads.Find(thread => thread.Worker is not null);
        }

        if (next != current)
            _switches.Enqueue((current, current.IsFinished ? null : current.Site, next));
        if (_switches.Count > ReportedSwitches)
            _switches.Dequeue();
        return next;
    }

    private ControlledThread? FindRunnable()
    {
        do
        {
            ControlledThread? best = null;
            foreach (ControlledThread thread in Threads)
            {
                if ((best is null || thread.Priority > best.Priority) && thread.Wait?.IsOver() != false)
                    best = thread;
            }

            if ((best ?? Threads.Find(thread => thread.WaitsForIdle)) is { } next)
                return next;
        }
        while (!_scenario!.IsCompleted && Time.TryAdvanceToNextTimer());

        string waits = string.Concat(Threads.Select(each => $"\n  {each} waits for {each.Wait?.What} at {each.Site}"));
        if (Threads.Exists(thread => !thread.IsBackground || thread.Locks.Count > 0))
            Fail($"deadlock:{waits}");
        else if (!_scenario.IsCompleted)
            Fail($"lost wake-up: the scenario awaits a task, but no thread can run and no timer is armed{waits}");
        return null;
    }

    private InterleavingException Describe(string reason, Exception? cause) => new(
        _seed,
        reason,
        string.Join('\n', _switches.Select(each =>
            $"  {each.From} {(each.At is null ? "ends" : $"pauses at {each.At}")}; {each.To} runs")),
        cause);
}
