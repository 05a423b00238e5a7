using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Server.Partitions.Remote;

/// <summary>A leader epoch that has uploaded records, and the first of them.</summary>
internal readonly record struct RemoteEpoch(Term Term, Offset First)
{
    /// <exception cref="EndOfStreamException">The bytes are truncated.</exception>
    public static ImmutableArray<RemoteEpoch> ReadAll(BinaryReader from)
    {
        ImmutableArray<RemoteEpoch>.Builder epochs = ImmutableArray.CreateBuilder<RemoteEpoch>();
        for (int left = from.ReadInt32(); left > 0; left--)
            epochs.Add(new RemoteEpoch(new Term(from.ReadInt32()), new Offset(from.ReadInt64())));
        return epochs.DrainToImmutable();
    }

    public static void WriteAll(BinaryWriter into, ImmutableArray<RemoteEpoch> epochs)
    {
        into.Write(epochs.Length);
        foreach (RemoteEpoch epoch in epochs)
        {
            into.Write(epoch.Term.Value);
            into.Write(epoch.First.Value);
        }
    }
}
