using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Microsoft.Win32.SafeHandles;

namespace Broker.MetadataQuorum;

/// <summary>
/// DotNext opens its state and checkpoint files without write sharing, and has no option for it. Windows enforces
/// that, but <see cref="PromiseStore"/> and <see cref="LogFiles"/> write both files while the log is open. Depends on
/// private fields of DotNext 6.12, and is used only with portable I/O.
/// </summary>
internal static class LogHandles
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;
    private const string Log = "DotNext.Net.Cluster.Consensus.Raft.StateMachine.WriteAheadLog";

    /// <summary>Call before the first append or commit.</summary>
    public static void ReopenShared(WriteAheadLog log, string directory)
    {
        Reopen(
            log,
            typeof(WriteAheadLog).GetField("state", Private)!,
            Type.GetType(Log + "+NodeState, DotNext.Net.Cluster", throwOnError: true)!,
            Path.Combine(directory, TermAndVote.FileName));
        Reopen(
            log,
            typeof(WriteAheadLog).GetField("checkpoint", Private)!,
            Type.GetType(Log + "+Checkpoint, DotNext.Net.Cluster", throwOnError: true)!,
            Path.Combine(directory, LogBounds.FileName));
    }

    private static void Reopen(
        WriteAheadLog log,
        FieldInfo owner,
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.NonPublicFields)] Type ownerType,
        string path)
    {
        object copy = owner.GetValue(log)!;
        FieldInfo handle = ownerType.GetField("handle", Private)!;
        ((SafeFileHandle)handle.GetValue(copy)!).Dispose();
        handle.SetValue(copy, File.OpenHandle(
            path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, FileOptions.WriteThrough));
        owner.SetValue(log, copy);
    }
}
