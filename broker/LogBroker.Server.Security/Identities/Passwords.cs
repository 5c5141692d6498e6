using System.Net;
using System.Security.Cryptography;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Security;

/// <summary>
/// Verifies passwords. An unknown user is checked against a fake credential (a decoy), and every failure returns the same message after the
/// same delay. The user's previous password is refused alike, but does not count against the limit of <see cref="PasswordAttempts"/>:
/// clients that still have it would lock out the others at their address. Thread-safe.
/// </summary>
public sealed class Passwords(Func<AccessState> state, Func<string, ScramMechanism, ScramCredential?> previousOf, TimeProvider time)
{
    private static readonly TimeSpan FailureDelay = TimeSpan.FromMilliseconds(100);

    private readonly PasswordAttempts _attempts = new(time);

    /// <summary>Hashing a password takes milliseconds, so unauthenticated clients get at most half of the cores.</summary>
    private readonly SemaphoreSlim _hashSlots = new(Math.Max(1, Environment.ProcessorCount / 2));

    private volatile ScramDecoys? _decoys;

    /// <summary>A user's credential, or a decoy that no password matches.</summary>
    public ScramCredential Find(string user, ScramMechanism mechanism)
    {
        AccessState current = state();
        ScramDecoys decoys = _decoys is { } known && known.IsFor(current) ? known : _decoys = new ScramDecoys(current);

        // The decoy is computed for a known user too, so that the timing does not reveal whether the user exists.
        ScramCredential decoy = decoys.For(user, mechanism);
        return current.Credentials.GetValueOrDefault((user, mechanism)) ?? decoy;
    }

    /// <summary>Verifies a plaintext password.</summary>
    public Task<AuthResult> CheckAsync(string user, string password, IPAddress host, CancellationToken cancellation)
    {
        ScramMechanism mechanism = state().MechanismsOf(user).FirstOrDefault(ScramMechanism.All[0]);
        return CheckAsync(
            user, mechanism, known => mechanism.CredentialOf(password, known.Salt, known.Iterations).StoredKey, host, cancellation);
    }

    /// <summary>Verifies that the client's proof yields the stored key of the user's credential.</summary>
    public async Task<AuthResult> CheckAsync(
        string user, ScramMechanism mechanism, Func<ScramCredential, byte[]> storedKeyOf, IPAddress host, CancellationToken cancellation)
    {
        if (_attempts.Reserve(host, user) is not { } wait)
        {
            return AuthResult.Failed("too many attempts with a wrong password; try again later") with { IsRetriable = true };
        }

        await Task.Delay(wait, time, cancellation);

        ScramCredential credential = Find(user, mechanism);
        byte[] storedKey;
        bool isCorrect;
        bool isPrevious;
        await _hashSlots.WaitAsync(cancellation);
        Task failureDelay = Task.Delay(FailureDelay, time, CancellationToken.None);
        try
        {
            storedKey = storedKeyOf(credential);
            isCorrect = CryptographicOperations.FixedTimeEquals(storedKey, credential.StoredKey);
            isPrevious = !isCorrect && previousOf(user, mechanism) is { } previous
                && CryptographicOperations.FixedTimeEquals(storedKeyOf(previous), previous.StoredKey);
        }
        finally
        {
            _hashSlots.Release();
        }

        if (isCorrect)
        {
            _attempts.OnCorrect(host, user);
            return AuthResult.Of(new Identity(user, Identity.ByPassword) { Password = (mechanism, credential) });
        }

        if (!isPrevious)
        {
            _attempts.OnWrong(host, user, storedKey);
        }

        await failureDelay;
        string cause = isPrevious ? "previous password" : CauseOfFailure(user, mechanism);
        return AuthResult.Failed("the user name or the password is wrong") with { Cause = $"{cause}: {ShownValue.Of(user)}" };
    }

    private string CauseOfFailure(string user, ScramMechanism mechanism)
    {
        if (state().Credentials.ContainsKey((user, mechanism)))
        {
            return "wrong password";
        }

        return state().MechanismsOf(user).Any() ? $"no {mechanism.Name} credential" : "unknown user";
    }
}
