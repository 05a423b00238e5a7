using Broker.Model;
using Broker.Storage;

namespace Broker.Server.Recovery;

/// <summary>Reads and changes the <see cref="SurvivorState"/> of a data directory in which no broker runs.</summary>
internal sealed class SurvivorFiles(IFileSystem fileSystem, DataDirectory directory, BrokerId self)
{
    private readonly RecoveryFiles _files = new(fileSystem, directory.Root);

    /// <exception cref="DataDirectoryException">A file is corrupt.</exception>
    public SurvivorState Read()
    {
        ClusterId cluster = directory.Cluster;
        if (_files.Exists(RecoveryFiles.Pending))
        {
            RecoveryRequest request = RecoveryCodec.DecodeRequest(_files.Read(RecoveryFiles.Pending));
            return new(cluster, request.Cluster == cluster ? RecoveryStage.Applying : RecoveryStage.Confirmed, request)
            {
                HasDownload = _files.Exists(RecoveryFiles.Download),
                HasInventory = _files.Exists(RecoveryFiles.InventoryOf(self)),
            };
        }

        if (_files.Exists(RecoveryFiles.Frozen))
        {
            RecoveryOrder order = RecoveryCodec.DecodeOrder(_files.Read(RecoveryFiles.Frozen));
            return new(cluster, RecoveryStage.Frozen, order.Request) { Hash = order.Hash };
        }

        return _files.TryRead(RecoveryFiles.Completed) is { } bytes
            && RecoveryCodec.DecodeRequest(bytes) is var completed && completed.Cluster == cluster
                ? new(cluster, RecoveryStage.Completed, completed)
                : new(cluster, RecoveryStage.None, null);
    }

    /// <summary>Durable on return. A crash leaves the old state or the new one.</summary>
    public void Execute(RecoveryOrder order)
    {
        if (!Read().IsChangedBy(order))
            return;

        switch (order.Step)
        {
            case RecoveryStep.Freeze:
                _files.Write(RecoveryFiles.Frozen, RecoveryCodec.Encode(order));
                _files.Delete(RecoveryFiles.Pending);
                return;
            case RecoveryStep.Confirm:
                Confirm(order);
                break;
        }

        _files.Delete(RecoveryFiles.Frozen);
    }

    /// <summary>Ends a recovery whose plan has been applied.</summary>
    public void Complete(RecoveryRequest request)
    {
        _files.Write(RecoveryFiles.Completed, RecoveryCodec.Encode(request));
        _files.SetRequired(false);
        _files.Delete(RecoveryFiles.Frozen);
        _files.Delete(RecoveryFiles.Pending);
    }

    private void Confirm(RecoveryOrder order)
    {
        // An earlier recovery has left its inventories.
        foreach (BrokerId survivor in order.Request!.Survivors)
            _files.Delete(RecoveryFiles.InventoryOf(survivor));
        if (order.Download is null)
            _files.Delete(RecoveryFiles.Download);
        else
            _files.Write(RecoveryFiles.Download, RecoveryCodec.Encode(order));

        // A survivor that was confirmed first may have fenced this one.
        _files.Delete(RecoveryFiles.Fenced);
        _files.Write(RecoveryFiles.Pending, RecoveryCodec.Encode(order.Request));
    }
}
