using Broker.Metadata;
using Broker.Protocol.Security;

namespace Broker.Server.Security.Sasl;

/// <summary>Closes the connections that logged in with a password when their user is deleted. Thread-safe.</summary>
internal sealed class UserSessions(Func<ClusterImage> image)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<CancellationToken, Session> _sessions = [];
    private object? _reviewed;

    /// <summary>Records a connection's latest login. The entry ends with the connection.</summary>
    /// <param name="closed">Identifies the connection, and is cancelled when it ends.</param>
    public void Track(Login login, Action close, CancellationToken closed)
    {
        var session = new Session(login, close);
        bool isDeleted;
        lock (_gate)
        {
            bool isNew = !_sessions.Remove(closed);
            _sessions.Add(closed, session);
            if (isNew)
                closed.UnsafeRegister((self, token) => ((UserSessions)self!).Forget(token), this);

            // The user may have been deleted since its password was verified.
            isDeleted = session.IsDeletedIn(image().Access);
        }

        if (isDeleted)
            close();
    }

    /// <summary>Call after every change of the metadata.</summary>
    public void Review()
    {
        Session[] deleted;
        lock (_gate)
        {
            AccessRules access = image().Access;
            if (ReferenceEquals(access.Credentials, _reviewed))
                return;

            _reviewed = access.Credentials;
            deleted = [.. _sessions.Values.Where(session => session.IsDeletedIn(access))];
        }

        foreach (Session session in deleted)
            session.Close();
    }

    private void Forget(CancellationToken closed)
    {
        lock (_gate)
            _sessions.Remove(closed);
    }

    private sealed class Session(Login login, Action close)
    {
        /// <summary>False for the bootstrap user until it gets a stored password.</summary>
        private bool _wasStored = login.Source == LoginSource.StoredUser;

        public void Close() => close();

        public bool IsDeletedIn(AccessRules access)
        {
            string user = login.Principal.Name;
            bool isStored = ScramMechanism.All.Any(each => access.FindCredential(user, each.Id) is not null);
            _wasStored |= isStored;
            return _wasStored && !isStored && login.Source != LoginSource.Token;
        }
    }
}
