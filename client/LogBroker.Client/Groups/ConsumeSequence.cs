namespace LogBroker.Client;

/// <summary>The records of a consumer, one by one. Each enumeration continues where the last one stopped.</summary>
internal sealed class ConsumeSequence(ConsumerCore core, bool reusesBuffers, CancellationToken cancellation)
    : IAsyncEnumerable<ConsumedRecord>
{
    public IAsyncEnumerator<ConsumedRecord> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        core.BeginEnumeration(reusesBuffers);
        return new Enumerator(core, cancellation, cancellationToken);
    }

    private sealed class Enumerator(ConsumerCore core, CancellationToken first, CancellationToken second) : IAsyncEnumerator<ConsumedRecord>
    {
        private readonly CancellationTokenSource _cancellation = CancellationTokenSource.CreateLinkedTokenSource(first, second);
        private bool _hasBegun;
        private bool _isDisposed;

        public ConsumedRecord Current => core.Pump.Current;

        public ValueTask<bool> MoveNextAsync()
        {
            if (_hasBegun && !_cancellation.IsCancellationRequested && !core.Stopping.IsCancellationRequested
                && core.Pump.TryNext(forBatch: false))
            {
                core.OnPollEnded();
                return new ValueTask<bool>(true);
            }

            return MoveNextSlowAsync();
        }

        public ValueTask DisposeAsync()
        {
            if (!_isDisposed)
            {
                _isDisposed = true;
                core.EndEnumeration();
                _cancellation.Dispose();
            }

            return ValueTask.CompletedTask;
        }

        private async ValueTask<bool> MoveNextSlowAsync()
        {
            await core.OnPollAsync(_cancellation.Token).ConfigureAwait(false);
            try
            {
                _cancellation.Token.ThrowIfCancellationRequested();
                while (!core.Pump.TryNext(forBatch: false))
                {
                    await core.Pump.WaitAsync(_cancellation.Token).ConfigureAwait(false);
                }

                _hasBegun = true;
                return true;
            }
            finally
            {
                core.OnPollEnded();
            }
        }
    }
}

/// <summary>Turns a record into a value that outlives the reader's buffer. Retries must not hold up earlier records.</summary>
internal delegate ValueTask<T> RecordConverter<T>(ConsumedRecord record, bool mayRetry, CancellationToken cancellation);

/// <summary>The records of a consumer in batches.</summary>
internal sealed class BatchSequence<T>(
    ConsumerCore core, RecordConverter<T> convert, int countMax, TimeSpan wait, CancellationToken cancellation)
    : IAsyncEnumerable<IReadOnlyList<T>>
{
    public IAsyncEnumerator<IReadOnlyList<T>> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        core.BeginEnumeration(reusesBuffers: true);
        return new Enumerator(
            core, convert, countMax, wait, CancellationTokenSource.CreateLinkedTokenSource(cancellation, cancellationToken));
    }

    private sealed class Enumerator(
        ConsumerCore core, RecordConverter<T> convert, int countMax, TimeSpan wait, CancellationTokenSource cancellation)
        : IAsyncEnumerator<IReadOnlyList<T>>
    {
        private bool _isDisposed;

        public IReadOnlyList<T> Current { get; private set; } = [];

        public async ValueTask<bool> MoveNextAsync()
        {
            await core.OnPollAsync(cancellation.Token).ConfigureAwait(false);
            try
            {
                cancellation.Token.ThrowIfCancellationRequested();
                var batch = new List<T>();
                while (!core.Pump.TryNext(forBatch: true))
                {
                    await core.Pump.WaitAsync(cancellation.Token).ConfigureAwait(false);
                }

                batch.Add(await convert(core.Pump.Current, mayRetry: true, cancellation.Token).ConfigureAwait(false));
                await FillAsync(batch).ConfigureAwait(false);
                core.Partitions.Current.DeliverBatch();
                Current = batch;
                return true;
            }
            catch
            {
                core.Pump.DiscardCollected();
                throw;
            }
            finally
            {
                core.OnPollEnded();
            }
        }

        public ValueTask DisposeAsync()
        {
            if (!_isDisposed)
            {
                _isDisposed = true;
                core.EndEnumeration();
                cancellation.Dispose();
            }

            return ValueTask.CompletedTask;
        }

        /// <summary>Adds a record. False when it cannot be converted: the batch ends before it, and the next request fails on it.</summary>
        private async ValueTask<bool> TryAddAsync(List<T> batch)
        {
            try
            {
                batch.Add(await convert(core.Pump.Current, mayRetry: false, cancellation.Token).ConfigureAwait(false));
                return true;
            }
            catch (Exception)
            {
                core.Pump.PutBack();
                return false;
            }
        }

        private async ValueTask FillAsync(List<T> batch)
        {
            CancellationTokenSource? timer = null;
            CancellationTokenSource? either = null;
            try
            {
                while (batch.Count < countMax)
                {
                    if (core.Pump.TryNext(forBatch: true))
                    {
                        if (!await TryAddAsync(batch).ConfigureAwait(false))
                        {
                            return;
                        }

                        continue;
                    }

                    if (wait <= TimeSpan.Zero || core.Pump.EndsBatch || core.Partitions.Current.IsCollectingRevokedPartition)
                    {
                        return;
                    }

                    timer ??= new CancellationTokenSource(wait, core.Calls.Options.TimeProvider);
                    either ??= CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation.Token);
                    await core.Pump.WaitAsync(either.Token).ConfigureAwait(false);
                }
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // The batch has waited long enough.
            }
            finally
            {
                either?.Dispose();
                timer?.Dispose();
            }
        }
    }
}
